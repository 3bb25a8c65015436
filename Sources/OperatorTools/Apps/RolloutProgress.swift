public import ControlAPI
internal import Settings

/// The progress of rolling out a new release of an app's program to the nodes.
public struct RolloutProgress: Codable, Hashable, Sendable {
    /// The phase or result of the rollout.
    public enum State: String, Codable, Sendable {
        /// The nodes are still switching to the release.
        case changing
        /// All nodes run the release, except those on which it doesn't respond.
        case live
        /// The release doesn't respond, so the nodes keep their previous one.
        case refused
        /// A newer release has superseded this one.
        case overtaken
    }

    /// The app's name.
    public let app: String
    /// The prefix of the release's ID.
    public let release: String
    /// The phase or result of the rollout.
    public let state: State
    /// The nodes that run the release.
    public let done: [String]
    /// The nodes that have not switched yet.
    public let waiting: [String]
    /// The nodes on which the release doesn't respond.
    public let refusing: [String]
    /// The refusing nodes on which a program that wasn't published answers on the app's port.
    public let portInUse: [String]
    /// The app's port; 0 if the report lacks the app.
    private let port: UInt16
    /// The nodes whose configuration lacks the app.
    public let missing: [String]
    /// Whether the app had no release before this one.
    private let isFirst: Bool

    /// Reads the progress from a status report. `previous` is the release before the rollout, if any.
    public init(of app: String, _ release: String, after previous: String?, in report: StatusReport) {
        let status = report.apps?.first { $0.name == app }
        let upstreams = (status?.copies ?? []).filter { !$0.node.isEmpty && $0.absent == nil }
        // A draining upstream counts as updated, too.
        let isDone = { (upstream: AppStatus.Instance) in upstream.release == release && upstream.state != .down }
        (self.app, self.release, isFirst) = (app, release, previous == nil)
        done = upstreams.filter(isDone).map(\.name)
        waiting = upstreams.filter { !isDone($0) && $0.refusedRelease != release }.map(\.name)
        refusing = upstreams.filter { $0.refusedRelease == release }.map(\.name)
        let unmanaged = upstreams.filter { $0.release == nil && $0.state != .down }
        portInUse = unmanaged.filter { $0.refusedRelease == release }.map(\.name)
        port = status?.port ?? 0
        missing = status?.missing ?? []
        if status?.release == release {
            state = waiting.isEmpty ? done.isEmpty ? .refused : .live : .changing
        } else {
            state = !refusing.isEmpty || status?.release == previous ? .refused : .overtaken
        }
    }

    /// The user-facing progress message.
    public var text: String {
        let name = TerminalText.escape(app)
        let onNodes = refusing.isEmpty ? "" : " on \(Self.list(refusing))"
        let log = "`journalctl -u bramble -u bramble-app@\(name)`\(onNodes) shows why"
        let conflict = "another program listens on port \(port) on \(Self.list(portInUse))"
        switch state {
        case .changing:
            return "\(name): \(done.count) of \(HumanFormat.count(done.count + waiting.count, "node")) run it"
        case .refused:
            let consequence = isFirst ? "no node runs \(name)" : "\(name) stays as it was"
            if !portInUse.isEmpty {
                return "\(conflict), so release \(release) can't start. Stop it, and publish again"
            }
            return "release \(release) doesn't answer\(onNodes), so \(consequence). \(log)"
        case .overtaken: return "\(name) has a newer release than \(release) by now, so the nodes run that one"
        case .live:
            var text = "\(name) is release \(release) on \(HumanFormat.count(done.count, "node"))"
            if refusing != portInUse { text += ". It doesn't answer\(onNodes): \(log)" }
            if !portInUse.isEmpty { text += ". But \(conflict). Stop it, and restart bramble there" }
            if !missing.isEmpty { text += ". The settings of \(Self.list(missing)) have no app called \(name)" }
            return text
        }
    }

    private static func list(_ nodes: [String]) -> String { HumanFormat.list(nodes.map { TerminalText.escape($0) }) }

    enum CodingKeys: String, CodingKey {
        case app, release, state, done, waiting, refusing, missing, port
        case portInUse = "port_in_use"
        case isFirst = "first"
    }
}
