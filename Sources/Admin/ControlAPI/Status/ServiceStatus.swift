/// A TCP service on the floating addresses and the nodes that provide it.
public struct ServiceStatus: Codable, Hashable, Sendable {
    /// The service's port on the floating addresses.
    public var port: UInt16
    /// The names of the nodes that provide the service and receive its connections.
    public var nodes: [String]

    /// Creates a service status.
    public init(port: UInt16, nodes: [String]) { (self.port, self.nodes) = (port, nodes) }
}
