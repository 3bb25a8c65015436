internal import Balancing
internal import Exchange
public import Wire

/// Where a node relays the WebSocket with which other homes connect.
public enum HomeLinkRoute: Hashable, Sendable {
    /// To a listener on this node.
    case local(port: UInt16)
    /// Through a tunnel to the `Exchange` at this address.
    case peer(Wire.SocketAddress)
    /// No node accepts links at the moment.
    case unavailable

    /// The path below the root, and the name for tunnels. No app can have this name.
    public static let name = ".bramble/link"

    /// The port on this node; nil if another node has the listener.
    var localPort: UInt16? { if case .local(let port) = self { port } else { nil } }

    /// The address of the worker's `Exchange`. The worker uses tunnels to itself, so all nodes take the same path.
    func workerAddress(own exchange: Exchange) -> Wire.SocketAddress? {
        switch self {
        case .local: exchange.listeningPort.map { Wire.SocketAddress(ip: .v4(0x7F00_0001), port: $0) }
        case .peer(let address): address
        case .unavailable: nil
        }
    }

    /// Represents the listener as an app that has one backup and no health checks.
    func makeApp(localNode: NodeID) -> ProxiedApp {
        let addresses: [UpstreamAddress] =
            switch self {
            case .local(let port): [.local(port: port)]
            case .peer(let address): [.peer(address, app: Self.name)]
            case .unavailable: []
            }
        // Any port but 0, which would mark an external server.
        var route = AppRoute(name: Self.name, port: localPort ?? .max)
        // Links have keepalives, so a silent one is dead.
        (route.connectTimeout, route.responseTimeout, route.idleTimeout) = (.seconds(3), .seconds(10), .seconds(30))
        return ProxiedApp(
            route, LoadBalancer(localNode: localNode, policy: .nearest), [],
            backups: addresses.map { Upstream(node: nil, address: $0) }, SharedAppState())
    }
}
