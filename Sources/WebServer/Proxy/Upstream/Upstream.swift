internal import Balancing
internal import Wire

/// Where a copy of an app is found.
enum AppPlace: Hashable, Sendable {
    /// On this node.
    case here(port: UInt16)
    /// On another one, whose exchange listens at this address.
    case node(Wire.SocketAddress, app: String)
    /// At a web server that is no node of this cluster.
    case outside(OutsideHost)

    /// Whether what is written to it is encrypted on its way: then only bytes can be.
    var isEncrypted: Bool {
        switch self {
        case .here: false
        case .node: true
        case .outside(let host): host.isSecure
        }
    }

    /// Whether the other end can vanish without a word, as a computer does that loses its power.
    var canVanish: Bool { if case .here = self { false } else { true } }
}

/// One copy of an app, as requests get there. It is the same object for as long as its place is the same.
final class ServedCopy: Sendable {
    /// Its node; nil if it is no node of this cluster.
    let node: NodeID?
    let place: AppPlace
    let meter: CopyMeter

    init(node: NodeID?, place: AppPlace, meter: CopyMeter = CopyMeter()) {
        (self.node, self.place, self.meter) = (node, place, meter)
    }
}
