internal import Membership
internal import NodeCore
internal import Wire

/// Where the engines find each other. They only know names, which a hosts file resolves, so a node may get a new address.
enum EngineAddress {
    static let domain = "bramble.internal"
    /// The port on 127.0.0.1 that leads to the primary.
    static let primaryPort: UInt16 = 7432

    /// A node's name in etcd and Patroni.
    static func name(of node: NodeID) -> String { "n\(node)" }
    static func host(of node: NodeID) -> String { "\(name(of: node)).\(domain)" }
    static func peerURL(of node: NodeID, in plan: DataPlan) -> String {
        "https://\(host(of: node)):\(plan.ports.etcdPeer)"
    }

    /// Returns the node in a name, a host or a peer URL.
    static func node(in text: String) -> NodeID? { NodeID(text.trimmingPrefix("https://").dropFirst().prefix(32)) }

    /// Returns the address of each node. An absent one keeps its last, because its engines may run while Bramble
    /// doesn't, unless a present one has that address now.
    static func addresses(in node: NodeSnapshot) -> [NodeID: IPAddress] {
        var addresses: [NodeID: IPAddress] = [node.session.node: .v4(0x7F00_0001)]
        let others = node.knownMembers.filter { $0.id != node.session.node }
        for member in others.filter(\.state.isPresent) + others.filter({ !$0.state.isPresent }) {
            if let ip = member.address?.ip, !addresses.values.contains(ip) { addresses[member.id] = ip }
        }
        return addresses
    }
}
