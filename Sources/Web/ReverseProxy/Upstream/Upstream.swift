internal import Balancing
internal import Exchange
internal import Wire

/// Where the proxy connects to reach an upstream.
enum UpstreamAddress: Hashable, Sendable {
    /// A port on this node.
    case local(port: UInt16)
    /// Another node, reached through a tunnel to its `Exchange` at this address.
    case peer(Wire.SocketAddress, app: String)
    /// A web server outside the cluster.
    case external(ExternalHost)
    /// An app in a linked home, reached through a tunnel to the node that has the links.
    case home(HomeTunnelTarget)

    /// Creates the address of an app's backup.
    init(_ backup: AppBackup, of app: String) {
        switch backup {
        case .server(let origin): self = .external(ExternalHost(origin: origin, isOwnerConfigured: true))
        case .home(let name): self = .home(HomeTunnelTarget(home: name, app: app))
        }
    }

    /// Whether connections to this address use TLS.
    var isEncrypted: Bool {
        switch self {
        case .local: false
        case .peer, .home: true
        case .external(let host): host.isSecure
        }
    }

    /// Whether the upstream is on another host, which can go down without closing connections, as in a power cut.
    var isRemote: Bool { if case .local = self { false } else { true } }
}

/// A server that the proxy forwards requests to. The object keeps its identity while its address is unchanged.
final class Upstream: Sendable {
    /// The node that runs the upstream; nil for an external server or another home.
    let node: NodeID?
    let address: UpstreamAddress
    let meter: UpstreamMeter

    init(node: NodeID?, address: UpstreamAddress, meter: UpstreamMeter = UpstreamMeter()) {
        (self.node, self.address, self.meter) = (node, address, meter)
    }
}
