internal import Settings

/// A node whose part is missing from a report about all nodes.
public struct NodeFailure: Codable, Hashable, Sendable {
    /// Why a node's part is missing.
    public enum Reason: String, Codable, Hashable, Sendable, CaseIterable {
        /// The node is dead or stopped.
        case down
        /// The node didn't reply in time.
        case unreachable
        /// The node's version doesn't know the request.
        case olderVersion = "older_version"
        /// The node replied with an error.
        case failed
    }

    /// The node ID.
    public var id: String
    /// The node's name.
    public var name: String
    /// Why its part is missing.
    public var reason: Reason
    /// The same for people. Not escaped for a terminal.
    public var message: String

    /// Creates a failure.
    public init(id: String, name: String, reason: Reason, message: String) {
        (self.id, self.name, self.reason, self.message) = (id, name, reason, message)
    }

    /// The node and the reason, escaped for a terminal.
    public var text: String { TerminalText.escape("\(name): \(message)") }
}
