internal import CLinux
internal import Glibc
internal import Synchronization

/// The multicast groups that a gossip socket hears.
///
/// To join one, the kernel may wait for its lock over all network interfaces, which somebody who removes many of them holds for
/// tens of milliseconds. So this may be used on another thread than the socket.
public final class GossipGroups: Sendable {
    private let ipv4Socket: Descriptor
    private let ipv6Socket: Descriptor?
    private let joined = Mutex<Set<BroadcastTarget.Membership>>([])

    /// The groups of these two sockets; no IPv6 if that is negative. They belong to the sockets and go with them.
    init(ipv4Socket: Int32, ipv6Socket: Int32) throws(SystemError) {
        self.ipv4Socket = try Self.duplicate(ipv4Socket)
        self.ipv6Socket = ipv6Socket < 0 ? nil : try Self.duplicate(ipv6Socket)
    }

    /// A descriptor of its own: the number of one that is closed may be another's a moment later.
    private static func duplicate(_ number: Int32) throws(SystemError) -> Descriptor {
        try Descriptor(fcntl(number, F_DUPFD_CLOEXEC, 0), "share a UDP socket")
    }

    /// Joins the groups on those of these interfaces where that is not done yet. To be called again whenever interfaces or
    /// addresses change. Returns the groups that could not be joined; broadcast works without them.
    public func join(on interfaces: [Interface]) -> [SystemError] {
        let wanted = BroadcastTarget.memberships(of: interfaces)
        let known = joined.withLock { joined in
            joined.formIntersection(wanted)
            return joined
        }
        return wanted.filter { !known.contains($0) }.compactMap { membership in
            if let failure = join(membership) { return failure }
            joined.withLock { _ = $0.insert(membership) }
            return nil
        }
    }

    private func join(_ membership: BroadcastTarget.Membership) -> SystemError? {
        let socket = membership.isIPv4 ? ipv4Socket.rawValue : ipv6Descriptor
        let group = membership.isIPv4 ? GossipSocket.ipv4Group : GossipSocket.ipv6Group
        guard socket >= 0 else { return nil }
        var endpoint = bramble_endpoint(group, interface: membership.interface)
        guard bramble_join(socket, &endpoint) != 0, errno != EADDRINUSE else { return nil }
        return .fromErrno("join the multicast group on interface \(membership.interface)")
    }

    private var ipv6Descriptor: Int32 {
        switch ipv6Socket {
        case .some(let ipv6Socket): ipv6Socket.rawValue
        case .none: -1
        }
    }
}
