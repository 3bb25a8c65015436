public import ControlAPI
internal import Settings

/// How far the nodes are with a new program of an app.
public struct RolloutProgress: Codable, Hashable, Sendable {
    /// How it stands.
    public enum State: String, Codable, Sendable {
        /// The nodes change to it.
        case changing
        /// All nodes run it, but for those on which it doesn't answer.
        case live
        /// It doesn't answer, so the nodes keep what they had.
        case refused
        /// Another release was published after it.
        case overtaken
    }

    /// The app.
    public let app: String
    /// The first digits of the release.
    public let release: String
    /// How it stands.
    public let state: State
    /// The nodes that run it.
    public let done: [String]
    /// Those that don't yet.
    public let waiting: [String]
    /// Those on which it doesn't answer.
    public let refusing: [String]
    /// Nodes whose settings don't have the app.
    public let missing: [String]
    private let isFirst: Bool

    /// What the report says of it. `before`: the release that the nodes had, if any.
    public init(of app: String, _ release: String, after previous: String?, in report: StatusReport) {
        let status = report.apps?.first { $0.name == app }
        let upstreams = (status?.copies ?? []).filter { !$0.node.isEmpty && $0.absent == nil }
        // One that is out of service runs it, too.
        let isDone = { (upstream: AppStatus.Instance) in upstream.release == release && upstream.state != .down }
        (self.app, self.release, isFirst) = (app, release, previous == nil)
        done = upstreams.filter(isDone).map(\.name)
        waiting = upstreams.filter { !isDone($0) && $0.refusedRelease != release }.map(\.name)
        refusing = upstreams.filter { $0.refusedRelease == release }.map(\.name)
        missing = status?.missing ?? []
        if status?.release == release {
            state = waiting.isEmpty ? done.isEmpty ? .refused : .live : .changing
        } else {
            state = !refusing.isEmpty || status?.release == previous ? .refused : .overtaken
        }
    }

    /// What people are told.
    public var text: String {
        let name = TerminalText.escape(app)
        let onNodes = refusing.isEmpty ? "" : " on \(Self.list(refusing))"
        let log = "`journalctl -u bramble -u bramble-app@\(name)`\(onNodes) shows why"
        switch state {
        case .changing:
            return "\(name): \(done.count) of \(HumanFormat.count(done.count + waiting.count, "node")) run it"
        case .refused:
            let consequence = isFirst ? "no node runs \(name)" : "\(name) stays as it was"
            return "release \(release) doesn't answer\(onNodes), so \(consequence). \(log)"
        case .overtaken: return "\(name) has a newer release than \(release) by now, so the nodes run that one"
        case .live:
            var text = "\(name) is release \(release) on \(HumanFormat.count(done.count, "node"))"
            if !refusing.isEmpty { text += ". It doesn't answer\(onNodes): \(log)" }
            if !missing.isEmpty { text += ". The settings of \(Self.list(missing)) have no app called \(name)" }
            return text
        }
    }

    private static func list(_ nodes: [String]) -> String { HumanFormat.list(nodes.map { TerminalText.escape($0) }) }

    enum CodingKeys: String, CodingKey {
        case app, release, state, done, waiting, refusing, missing
        case isFirst = "first"
    }
}
