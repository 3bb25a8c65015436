internal import CLinux
internal import Glibc

/// Manages macvlan interfaces that carry a floating address's own MAC address on top of a wired interface.
///
/// The macvlan holds the floating address and answers for it. It sends nothing else, because switches learn the MAC
/// address's location from its frames. The parent interface must not answer for the address with its own MAC address.
public final class MacvlanLinks {
    /// The start of the name of each such interface.
    public static let namePrefix = "bramble-v"

    private let socket: NetlinkSocket
    private var sequence: UInt32 = 0

    /// Opens an rtnetlink socket in the calling thread's network namespace.
    public init() throws(SystemError) { socket = try NetlinkSocket() }

    /// Creates a macvlan interface on `parent` and brings it up.
    ///
    /// For IPv4, also restricts `parent` to its own addresses in ARP replies and requests (arp_ignore, arp_announce).
    public func add(_ name: String, _ mac: MACAddress, isIPv4: Bool, on parent: Interface) throws(SystemError) {
        var request = linkRequest(RTM_NEWLINK, flags: NLM_F_CREATE | NLM_F_EXCL)
        request.appendAttribute(Int(IFLA_IFNAME), Array(name.utf8) + [0])
        request.appendAttribute(Int(IFLA_ADDRESS), mac.bytes)
        request.appendAttribute(Int(IFLA_LINK), hostBytes(parent.index))
        var mode = NetlinkRequest(type: 0, flags: 0)
        // In private mode, the parent wouldn't get the broadcasts that another node sends from this MAC address.
        mode.appendAttribute(Int(IFLA_MACVLAN_MODE), hostBytes(UInt32(MACVLAN_MODE_VEPA.rawValue)))
        var linkInfo = NetlinkRequest(type: 0, flags: 0)
        linkInfo.appendAttribute(Int(IFLA_INFO_KIND), Array("macvlan".utf8))
        linkInfo.appendAttribute(Int(IFLA_INFO_DATA), mode.attributes)
        request.appendAttribute(Int(IFLA_LINKINFO), linkInfo.attributes)
        try execute(request, "create the interface \(name) with the MAC address \(mac) on \(parent.name)")
        try configureSysctls(name, isIPv4: isIPv4, parent: parent.name)
        if !isIPv4 { dropMLD(on: name) }
        // Clear IFF_MULTICAST so that Avahi skips the interface instead of publishing its address under the host name.
        // The kernel still joins the groups that the address needs.
        let (up, multicast) = (UInt32(IFF_UP), UInt32(IFF_MULTICAST))
        var upRequest = linkRequest(RTM_NEWLINK, flags: 0, set: up, change: up | multicast)
        upRequest.appendAttribute(Int(IFLA_IFNAME), Array(name.utf8) + [0])
        try execute(upRequest, "turn on \(name)")
    }

    /// Removes an interface created by `add`. Returns nil on success or if it is missing, otherwise the error.
    public func remove(_ interface: Interface) -> SystemError? {
        if interface.name.hasPrefix("\(Self.namePrefix)6-") {
            _ = try? Nftables().run("delete table netdev \(interface.name)\n")
        }
        do throws(SystemError) {
            try execute(linkRequest(RTM_DELLINK, flags: 0, index: interface.index), "remove \(interface.name)")
            return nil
        } catch {
            return error.code == ENODEV ? nil : error
        }
    }

    /// Sets loose reverse path filtering, because replies leave through the parent. Unlike 0, it overrides a strict
    /// `conf.all`, and drops flooded unicast while the macvlan has no address.
    public func loosenReversePathFilter(_ name: String) throws(SystemError) {
        try setSysctl("ipv4", name, "rp_filter", 2)
    }

    /// Drops outgoing MLD, if nftables is available. A former holder's leave report would attract the address's
    /// traffic, also after a crash. The parent joins the solicited-node group instead (`NeighbourWatcher`).
    private func dropMLD(on name: String) {
        _ = try? Nftables().run(
            """
            add table netdev \(name)
            delete table netdev \(name)
            add table netdev \(name)
            add chain netdev \(name) mld { type filter hook egress device "\(name)" priority 0; }
            add rule netdev \(name) mld ip6 nexthdr 0 drop

            """)
    }

    /// Sets the sysctls: the macvlan answers ARP only for its own address, and return traffic leaves through the
    /// parent.
    private func configureSysctls(_ name: String, isIPv4: Bool, parent: String) throws(SystemError) {
        try setSysctl("ipv4", name, "arp_ignore", 1)
        if isIPv4 {
            for (key, value) in [("arp_filter", 0), ("accept_local", 1)] {
                try setSysctl("ipv4", name, key, value)
            }
            try loosenReversePathFilter(name)
            try raiseSysctl(parent, "arp_ignore", to: 1)
            try raiseSysctl(parent, "arp_announce", to: 2)
        }
        // The directory is missing if the kernel has no IPv6.
        guard access("/proc/sys/net/ipv6/conf/\(name)", F_OK) == 0 else { return }
        for (key, value) in [("addr_gen_mode", 1), ("accept_ra", 0), ("disable_ipv6", isIPv4 ? 1 : 0)] {
            try setSysctl("ipv6", name, key, value)
        }
    }

    private func setSysctl(_ family: String, _ name: String, _ key: String, _ value: Int) throws(SystemError) {
        try PseudoFile.write("\(value)\n", to: "/proc/sys/net/\(family)/conf/\(name)/\(key)")
    }

    /// Raises an IPv4 sysctl to at least `value`, keeping a stricter value that an administrator has set.
    private func raiseSysctl(_ name: String, _ key: String, to value: Int) throws(SystemError) {
        let text = try PseudoFile.read("/proc/sys/net/ipv4/conf/\(name)/\(key)")
        guard (Int(text.filter(\.isNumber)) ?? 0) < value else { return }
        try setSysctl("ipv4", name, key, value)
    }

    /// Builds a struct ifinfomsg request: family, type, index, flags and change mask.
    private func linkRequest(
        _ type: Int, flags: Int32, index: UInt32 = 0, set: UInt32 = 0, change: UInt32 = 0
    ) -> NetlinkRequest {
        var request = NetlinkRequest(type: Int32(type), flags: flags | NLM_F_ACK)
        request.append(UInt32(0))
        request.append(index)
        request.append(set)
        request.append(change)
        return request
    }

    private func execute(_ request: NetlinkRequest, _ operation: String) throws(SystemError) {
        sequence &+= 1
        guard let code = socket.execute(request, sequence: sequence) else { return }
        let advice: String? =
            switch code {
            case EPERM: "Run bramble as root, or give the service the capability CAP_NET_ADMIN."
            case EOPNOTSUPP: "The kernel may lack macvlan (CONFIG_MACVLAN)."
            default: nil
            }
        throw SystemError(operation: operation, code: code, advice: advice)
    }
}
