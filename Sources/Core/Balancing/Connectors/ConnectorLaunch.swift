/// Everything that a connector is started with. It contains secrets, so never log it.
public struct ConnectorLaunch: Hashable, Sendable, Codable {
    /// The shell command.
    public var command: String
    /// The loopback port to which the connector sends requests.
    public var port: UInt16
    /// The node's name, with which a command can tell its connection from those of other nodes.
    public var nodeName = ""
    /// The tunnel's token; empty if it has none.
    public var token = ""
    /// The text of each file in the working directory.
    public var files: [String: String] = [:]
    /// The path of the distributed program; nil if the command needs none.
    public var program: String?
    /// The loopback port of `/ready`; nil if the connector counts as ready once it has run for a moment.
    public var readinessPort: UInt16?
    /// Whether SIGTERM makes the connector refuse new requests and finish the others. `ssh` drops them instead.
    public var stopsGracefully = false

    /// Creates a launch without secrets.
    public init(command: String, port: UInt16) { (self.command, self.port) = (command, port) }
}
