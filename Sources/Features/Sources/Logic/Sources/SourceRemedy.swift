internal import Wire

/// A command that repairs a source, for which the dashboard has a button.
public struct SourceRemedy: Codable, Hashable, Sendable {
    /// What the command does.
    public enum Action: String, CaseIterable, Codable, Sendable {
        /// Shows the deploy key.
        case key
        /// Accepts the server's new host key.
        case trust
        /// Publishes a site that looks incomplete.
        case force
    }

    /// What the command does.
    public let action: Action
    /// The repository, which may be a submodule; nil for `force`.
    public let address: String?

    /// Creates a remedy.
    public init(_ action: Action, address: String? = nil) {
        (self.action, self.address) = (action, address?.truncated(toBytes: SourceFailure.maxMessageSize))
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        guard let action = Action(rawValue: try reader.readString()) else { throw .badValue }
        self.init(action, address: try reader.readMessage())
    }

    func write(to writer: inout ByteWriter) {
        writer.writeString(action.rawValue)
        writer.writeMessage(address)
    }
}
