internal import CLinux
internal import Wire

/// A broadcast or multicast destination on one interface, with the source address to send from.
struct BroadcastTarget {
    let destination: bramble_endpoint
    let source: bramble_endpoint
    /// Whether the destination is a multicast group rather than a broadcast address.
    let isMulticast: Bool

    /// A membership in the gossip multicast group on one interface.
    struct Membership: Hashable, Comparable {
        let interface: UInt32
        let isIPv4: Bool

        static func < (lhs: Membership, rhs: Membership) -> Bool {
            (lhs.interface, lhs.isIPv4 ? 0 : 1) < (rhs.interface, rhs.isIPv4 ? 0 : 1)
        }
    }

    /// The interface's IPv4 targets if it has an IPv4 address, otherwise its IPv6 targets.
    ///
    /// Using both would send everything twice and show the node to its peers under two addresses.
    static func all(of interface: Interface, except floating: Set<IPAddress>, port: UInt16) -> [BroadcastTarget] {
        let ipv4Address = interface.sourceAddress(ipv4: true, except: floating)
        let ipv6Address = interface.sourceAddress(ipv4: false, except: floating)
        return ipv4Address == nil
            ? ipv6Targets(interface, ipv6Address, port) : ipv4Targets(interface, ipv4Address, port)
    }

    /// The memberships needed on these interfaces, sorted.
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

    /// 255.255.255.255, which reaches all hosts on the link regardless of subnet.
    private static let limitedBroadcast = IPAddress.v4(.max)
}
