internal import Balancing
internal import Wire

/// Where a copy of an app is found.
enum UpstreamAddress: Hashable, Sendable {
    /// On this node.
    case local(port: UInt16)
    /// On another one, whose exchange listens at this address.
    case peer(Wire.SocketAddress, app: String)
    /// At a web server that is no node of this cluster.
    case external(ExternalHost)

    /// Whether what is written to it is encrypted on its way: then only bytes can be.
    var isEncrypted: Bool {
        switch self {
        case .local: false
        case .peer: true
        case .external(let host): host.isSecure
        }
    }

    /// Whether the other end can vanish without a word, as a computer does that loses its power.
    var isRemote: Bool { if case .local = self { false } else { true } }
}

/// One copy of an app, as requests get there. It is the same object for as long as its place is the same.
final class Upstream: Sendable {
    /// Its node; nil if it is no node of this cluster.
    let node: NodeID?
    let address: UpstreamAddress
    let meter: UpstreamMeter

    init(node: NodeID?, address: UpstreamAddress, meter: UpstreamMeter = UpstreamMeter()) {
        (self.node, self.address, self.meter) = (node, address, meter)
    }
}
