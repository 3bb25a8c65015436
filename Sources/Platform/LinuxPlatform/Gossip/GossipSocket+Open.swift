internal import CLinux
internal import Glibc
internal import Wire

extension GossipSocket {
    /// Opens, configures and binds a UDP socket of one address family.
    static func open(
        _ family: Int32, _ wildcardAddress: IPAddress, _ port: UInt16, _ requiredPrefix: [UInt8]
    ) throws(SystemError) -> Descriptor {
        let type = Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue)
        let socket = try Descriptor.socket(family, type, 0, "a UDP socket")
        for (level, option, value) in requiredOptions(family) {
            try check(bramble_set_option(socket.rawValue, level, option, value), "set up UDP port \(port)")
        }
        for (level, option, value) in bestEffortOptions(family) {
            _ = bramble_set_option(socket.rawValue, level, option, value)
        }
        if !requiredPrefix.isEmpty {
            try BPFFilter.attach(BPFFilter.accept(ifPayloadStartsWith: requiredPrefix), to: socket.rawValue)
        }
        var endpoint = bramble_endpoint(wildcardAddress, port: port)
        guard bramble_bind(socket.rawValue, &endpoint) != 0 else { return socket }
        throw .fromErrno("bind UDP port \(port)") { advice(for: $0, port) }
    }

    /// The hop limit that proves a packet was not routed, since each router decrements it (RFC 5082).
    ///
    /// Only IPv4 multicast is sent with TTL 1, because routers could forward that group; messages that must come from
    /// this link are also broadcast. The IPv6 group has link-local scope.
    static let onLinkHopLimit: Int32 = 255

    private static func requiredOptions(_ family: Int32) -> [(Int32, Int32, Int32)] {
        if family == AF_INET {
            let ip = Int32(IPPROTO_IP)
            return [
                (SOL_SOCKET, SO_BROADCAST, 1), (ip, IP_PKTINFO, 1), (ip, IP_MULTICAST_LOOP, 0),
                (ip, IP_RECVTTL, 1), (ip, IP_TTL, onLinkHopLimit), (ip, IP_MULTICAST_TTL, 1),
            ]
        }
        let ipv6 = Int32(IPPROTO_IPV6)
        return [
            (ipv6, IPV6_V6ONLY, 1), (ipv6, IPV6_RECVPKTINFO, 1), (ipv6, IPV6_MULTICAST_LOOP, 0),
            (ipv6, IPV6_RECVHOPLIMIT, 1), (ipv6, IPV6_UNICAST_HOPS, onLinkHopLimit),
            (ipv6, IPV6_MULTICAST_HOPS, onLinkHopLimit),
        ]
    }

    /// Best-effort options: receive only our own groups, mark packets as network control (CS6, RFC 4594 §3.1), queue
    /// them ahead of large downloads, and allow sending from a non-local address (IP_TRANSPARENT).
    private static func bestEffortOptions(_ family: Int32) -> [(Int32, Int32, Int32)] {
        let (level, multicastAll, precedence, transparent) =
            family == AF_INET
            ? (Int32(IPPROTO_IP), IP_MULTICAST_ALL, IP_TOS, Int32(IP_TRANSPARENT))
            : (Int32(IPPROTO_IPV6), IPV6_MULTICAST_ALL, IPV6_TCLASS, Int32(IPV6_TRANSPARENT))
        // 6 is the highest unprivileged priority. Setting IP_TOS also sets SO_PRIORITY, so SO_PRIORITY comes second.
        return [
            (level, multicastAll, 0), (level, precedence, 0xC0), (SOL_SOCKET, SO_PRIORITY, 6), (level, transparent, 1),
        ]
    }

    private static func advice(for code: Int32, _ port: UInt16) -> String? {
        switch code {
        case EADDRINUSE:
            "Another program is using UDP port \(port); `ss -lunp 'sport = :\(port)'` shows which. Stop it, or set a "
                + "different port under [cluster], the same on every node."
        case EACCES, EPERM: "Ports below 1024 need root or the capability CAP_NET_BIND_SERVICE."
        default: nil
        }
    }
}
