internal import ControlAPI

/// A request for the latest log lines of the daemon, an app or a tunnel's connector.
struct LogRequest: Codable, Hashable, Sendable {
    /// The number of lines by default.
    static let defaultLimit = 200
    /// The maximum number of lines.
    static let maxLimit = 1000
    /// The maximum length of `text` in bytes.
    static let maxTextLength = 200
    /// The maximum of `maxAgeSeconds`: a year.
    static let maxAgeLimit = 365 * 86400
    /// How long a client should wait. Of 50 nodes, all may be slow.
    static let timeout = Duration.seconds(60)

    /// Only this node (given by ID, ID prefix or name); nil for all.
    var node: String?
    /// The log of this app instead of the daemon's.
    var app: String?
    /// The log of this tunnel's connector instead of the daemon's.
    var tunnel: String?
    /// Only lines of at least this level.
    var level: LogLine.Level?
    /// Only lines that contain this text, in any case.
    var text: String?
    /// At most this many lines, the latest; nil for `defaultLimit`.
    var limit: Int?
    /// Only lines of the last so many seconds, for a client that follows the log.
    var maxAgeSeconds: Int?
    /// True if the node must answer only for itself. Nodes set this when they ask each other.
    var isLocal: Bool?

    /// What is wrong with the request; nil if it is valid.
    var problem: String? {
        if app != nil, tunnel != nil { return "ask for the log of an app or of a tunnel, not both" }
        if let limit, !(1...Self.maxLimit).contains(limit) { return "ask for 1 to \(Self.maxLimit) lines" }
        if let maxAgeSeconds, !(1...Self.maxAgeLimit).contains(maxAgeSeconds) {
            return "the age of the lines must be from 1 to \(Self.maxAgeLimit) seconds"
        }
        if let text, text.utf8.count > Self.maxTextLength {
            return "the text to search for is longer than \(Self.maxTextLength) bytes"
        }
        let maxLength = RequestArgument.maxLength
        let isValid = [node, app, tunnel].compactMap { $0 }.allSatisfy { (1...maxLength).contains($0.utf8.count) }
        return isValid ? nil : "the name of a node, an app or a tunnel has 1 to \(maxLength) bytes"
    }

    enum CodingKeys: String, CodingKey {
        case node, app, tunnel, level, text, limit
        case maxAgeSeconds = "max_age_seconds"
        case isLocal = "local"
    }
}

extension LogRequest: ControlOperation {
    typealias Output = LogReport
    static let signature = Signature.nested("logs", output: ["logs"])
    static var defaultInput: Self? { Self() }

    var permissions: [Permission] { isLocal == true ? [.group, .peers] : [.group] }

    func validate() throws(Refusal) { if let problem { throw Refusal(problem) } }
}
