internal import Settings

/// The progress of rolling out a new release of an app's program to the nodes.
public struct RolloutProgress: Codable, Hashable, Sendable {
    /// The phase or result of the rollout.
    public enum State: String, Codable, Sendable {
        /// The nodes are still switching to the release.
        case inProgress = "changing"
        /// All nodes run the release, except those on which it failed its health check.
        case live
        /// The release failed its health check, so the nodes keep their previous one.
        case failed = "refused"
        /// A newer release has superseded this one.
        case superseded = "overtaken"
    }

    /// The app's name.
    public let app: String
    /// The prefix of the release's ID.
    public let release: String
    /// The phase or result of the rollout.
    public let state: State
    /// The nodes that run the release.
    public let updatedNodes: [String]
    /// The nodes that have not switched yet.
    public let pendingNodes: [String]
    /// The nodes on which the release failed its health check.
    public let failedNodes: [String]
    /// The failed nodes on which a program that Bramble doesn't manage already listens on the app's port.
    public let portConflictNodes: [String]
    /// The app's port; 0 if the report lacks the app.
    private let port: UInt16
    /// The nodes whose configuration lacks the app.
    public let unconfiguredNodes: [String]
    /// Whether the app had no release before this one.
    private let isFirstRelease: Bool
    /// The nodes that can't be reached. They are not part of the JSON.
    private var unreachableNodes: [String] = []
    /// Whether a node that has rejected the release is still starting its previous one. It is not part of the JSON.
    public private(set) var isRollingBack = false

    /// Reads the progress from a status report. `previous` is the release before the rollout, if any.
    public init(of app: String, _ release: String, after previous: String?, in report: StatusReport) {
        let status = report.apps?.first { $0.name == app }
        let upstreams = (status?.upstreams ?? []).filter { !$0.node.isEmpty && $0.isNodeUnreachable == nil }
        // A draining upstream counts as updated, too.
        let isUpdated = { (upstream: AppStatus.Upstream) in upstream.release == release && upstream.state != .down }
        (self.app, self.release, isFirstRelease) = (app, release, previous == nil)
        updatedNodes = upstreams.filter(isUpdated).map(\.name)
        pendingNodes = upstreams.filter { !isUpdated($0) && $0.failedRelease != release }.map(\.name)
        failedNodes = upstreams.filter { $0.failedRelease == release }.map(\.name)
        let unmanaged = upstreams.filter { $0.release == nil && $0.state != .down }
        portConflictNodes = unmanaged.filter { $0.failedRelease == release }.map(\.name)
        port = status?.port ?? 0
        unconfiguredNodes = status?.unconfiguredNodes ?? []
        unreachableNodes = (status?.upstreams ?? []).filter { $0.isNodeUnreachable != nil }.map(\.name)
        isRollingBack = upstreams.contains { $0.failedRelease == release && $0.isRestarting == true }
        if status?.release == release {
            state = pendingNodes.isEmpty ? updatedNodes.isEmpty ? .failed : .live : .inProgress
        } else {
            state = !failedNodes.isEmpty || status?.release == previous ? .failed : .superseded
        }
    }

    /// The user-facing progress message.
    public var text: String {
        let name = TerminalText.escape(app)
        let onNodes = failedNodes.isEmpty ? "" : " on \(Self.list(failedNodes))"
        let logHint = "`journalctl -u bramble -u bramble-app@\(name)`\(onNodes) shows why"
        let conflict = "another program listens on port \(port) on \(Self.list(portConflictNodes))"
        switch state {
        case .inProgress:
            return
                "\(name): \(updatedNodes.count) of \(HumanFormat.count(updatedNodes.count + pendingNodes.count, "node")) run it"
        case .failed:
            let consequence = isFirstRelease ? "no node runs \(name)" : "\(name) stays as it was"
            if !portConflictNodes.isEmpty {
                return "\(conflict), so release \(release) can't start. Stop it, and publish again"
            }
            return "release \(release) doesn't answer\(onNodes), so \(consequence). \(logHint). "
                + "If a full card is the reason, the release starts once there is room"
        case .superseded: return "\(name) has a newer release than \(release) by now, so the nodes run that one"
        case .live:
            var text = "\(name) is release \(release) on \(HumanFormat.count(updatedNodes.count, "node"))"
            if failedNodes != portConflictNodes { text += ". It doesn't answer\(onNodes): \(logHint)" }
            if !portConflictNodes.isEmpty { text += ". But \(conflict). Stop it, and restart bramble there" }
            if !unconfiguredNodes.isEmpty {
                text += ". The settings of \(Self.list(unconfiguredNodes)) have no app called \(name)"
            }
            return text
        }
    }

    /// The user-facing line that names the nodes that can't be reached; nil if there are none.
    public var unreachableNodesText: String? {
        unreachableNodes.isEmpty ? nil : "Not yet on \(Self.list(unreachableNodes)), which can't be reached."
    }

    private static func list(_ nodes: [String]) -> String { HumanFormat.list(nodes.map { TerminalText.escape($0) }) }

    enum CodingKeys: String, CodingKey {
        case app, release, state, port
        case updatedNodes = "done"
        case pendingNodes = "waiting"
        case failedNodes = "refusing"
        case unconfiguredNodes = "missing"
        case portConflictNodes = "port_in_use"
        case isFirstRelease = "first"
    }
}
