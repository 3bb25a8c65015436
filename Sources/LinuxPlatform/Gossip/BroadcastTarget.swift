internal import CLinux
internal import Wire

/// One way to reach everyone on an interface: where to send, and from where.
struct BroadcastTarget {
    let destination: bramble_endpoint
    let source: bramble_endpoint
    /// Whether it is a multicast group, and not a broadcast address.
    let isMulticast: Bool

    /// A multicast group that gossip listens to on an interface.
    struct Membership: Hashable, Comparable {
        let interface: UInt32
        let isIPv4: Bool

        static func < (lhs: Membership, rhs: Membership) -> Bool {
            (lhs.interface, lhs.isIPv4 ? 0 : 1) < (rhs.interface, rhs.isIPv4 ? 0 : 1)
        }
    }

    /// All ways of an interface: IPv4's where it has an address, else IPv6's. Both would show one node to its peers
    /// under two addresses, and everything would be sent twice.
    static func all(of interface: Interface, except floating: Set<IPAddress>, port: UInt16) -> [BroadcastTarget] {
        let ipv4Address = interface.sourceAddress(ipv4: true, except: floating)
        let ipv6Address = interface.sourceAddress(ipv4: false, except: floating)
        return ipv4Address == nil
            ? ipv6Targets(interface, ipv6Address, port) : ipv4Targets(interface, ipv4Address, port)
    }

    /// The groups of all interfaces, in a fixed order.
    static func memberships(of interfaces: [Interface]) -> [Membership] {
        interfaces.filter(\.canMulticast).flatMap { interface in
            let families = Set(interface.addresses.map(\.ip.isIPv4))
            return families.map { Membership(interface: interface.index, isIPv4: $0) }
        }.sorted()
    }

    private static func ipv4Targets(_ interface: Interface, _ source: Interface.Address?, _ port: UInt16)
        -> [BroadcastTarget]
    {
        guard let source else { return [] }
        var targets: [IPAddress] = []
        if interface.canBroadcast {
            if let directed = source.broadcast, directed != limitedBroadcast { targets.append(directed) }
            targets.append(limitedBroadcast)
        }
        if interface.canMulticast { targets.append(GossipSocket.ipv4Group) }
        return targets.map { makeTarget($0, interface, source, port) }
    }

    private static func ipv6Targets(_ interface: Interface, _ source: Interface.Address?, _ port: UInt16)
        -> [BroadcastTarget]
    {
        guard let source, interface.canMulticast else { return [] }
        return [makeTarget(GossipSocket.ipv6Group, interface, source, port)]
    }

    private static func makeTarget(
        _ target: IPAddress, _ interface: Interface, _ source: Interface.Address, _ port: UInt16
    ) -> BroadcastTarget {
        BroadcastTarget(
            destination: bramble_endpoint(target, port: port, interface: interface.index),
            source: bramble_endpoint(source.ip, interface: interface.index),
            isMulticast: target == GossipSocket.ipv4Group || target == GossipSocket.ipv6Group)
    }

    /// 255.255.255.255: everyone on the link, whatever their network.
    private static let limitedBroadcast = IPAddress.v4(.max)
}
