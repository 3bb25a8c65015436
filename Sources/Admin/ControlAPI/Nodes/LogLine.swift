internal import LinuxPlatform

/// One line of a log.
public struct LogLine: Codable, Hashable, Sendable {
    /// How important a line is, in ascending order.
    public enum Level: String, Codable, Hashable, Sendable, CaseIterable, Comparable {
        case debug, info, notice, warning, error

        /// Whether `left` is less important than `right`.
        public static func < (left: Level, right: Level) -> Bool {
            allCases.firstIndex(of: left) ?? 0 < allCases.firstIndex(of: right) ?? 0
        }
    }

    /// The maximum length of a message in bytes. The rest is cut off.
    public static let maxMessageLength = 1000

    /// Identifies the line among those of its node and log.
    public var id: String
    /// The Unix time in milliseconds.
    public var timeMilliseconds: Int64
    /// The name of the node.
    public var node: String
    /// The ID of the node.
    public var nodeID: String
    /// How important the line is.
    public var level: Level
    /// The text, with control characters escaped.
    public var message: String

    /// Creates a line.
    public init(
        id: String, timeMilliseconds: Int64, node: String = "", nodeID: String = "", level: Level, message: String
    ) {
        (self.id, self.timeMilliseconds, self.node, self.nodeID) = (id, timeMilliseconds, node, nodeID)
        (self.level, self.message) = (level, message)
    }

    /// Escapes control characters, expands tabs, and cuts the text off after `maxMessageLength` bytes. Applying it
    /// twice changes nothing more.
    package static func sanitize(_ text: String) -> String { PrintableText.line(text, maxLength: maxMessageLength) }

    enum CodingKeys: String, CodingKey {
        case id, node, level, message
        case timeMilliseconds = "time_ms"
        case nodeID = "node_id"
    }
}
