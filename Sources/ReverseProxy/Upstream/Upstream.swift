internal import Balancing
internal import Wire

/// Where the proxy connects to reach an upstream.
enum UpstreamAddress: Hashable, Sendable {
    /// A port on this node.
    case local(port: UInt16)
    /// Another node, reached through a tunnel to its `Exchange` at this address.
    case peer(Wire.SocketAddress, app: String)
    /// A web server outside the cluster.
    case external(ExternalHost)

    /// Whether connections to this address use TLS.
    var isEncrypted: Bool {
        switch self {
        case .local: false
        case .peer: true
        case .external(let host): host.isSecure
        }
    }

    /// Whether the upstream is on another host, which can go down without closing connections, as in a power cut.
    var isRemote: Bool { if case .local = self { false } else { true } }
}

/// A server that the proxy forwards requests to. The object keeps its identity while its address is unchanged.
final class Upstream: Sendable {
    /// The node that runs the upstream; nil for an external server.
    let node: NodeID?
    let address: UpstreamAddress
    let meter: UpstreamMeter

    init(node: NodeID?, address: UpstreamAddress, meter: UpstreamMeter = UpstreamMeter()) {
        (self.node, self.address, self.meter) = (node, address, meter)
    }
}
