internal import CLinux
internal import Glibc
internal import Synchronization

/// The multicast group memberships of a gossip socket.
///
/// Joining can block on the kernel's RTNL lock, which a process that deletes many interfaces holds for tens of
/// milliseconds. This type can therefore be used on a different thread than the socket.
public final class GossipGroups: Sendable {
    private let ipv4Socket: Descriptor
    private let ipv6Socket: Descriptor?
    private let joined = Mutex<Set<BroadcastTarget.Membership>>([])

    /// Manages the groups of two sockets; `ipv6Socket` is negative without IPv6. The memberships end when the sockets
    /// close.
    init(ipv4Socket: Int32, ipv6Socket: Int32) throws(SystemError) {
        self.ipv4Socket = try Self.duplicate(ipv4Socket)
        self.ipv6Socket = ipv6Socket < 0 ? nil : try Self.duplicate(ipv6Socket)
    }

    /// Duplicates a descriptor, because the original's number could be reused once it is closed.
    private static func duplicate(_ descriptor: Int32) throws(SystemError) -> Descriptor {
        try Descriptor(fcntl(descriptor, F_DUPFD_CLOEXEC, 0), "share a UDP socket")
    }

    /// Joins the groups on any of these interfaces that have not joined yet.
    ///
    /// Call this whenever interfaces or addresses change. Returns an error for each failed join; broadcast still works
    /// there.
    public func join(on interfaces: [Interface]) -> [SystemError] {
        let wanted = BroadcastTarget.memberships(of: interfaces)
        let alreadyJoined = joined.withLock { joined in
            joined.formIntersection(wanted)
            return joined
        }
        return wanted.filter { !alreadyJoined.contains($0) }.compactMap { membership in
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
        guard bramble_join_group(socket, &endpoint) != 0, errno != EADDRINUSE else { return nil }
        return .fromErrno("join the multicast group on interface \(membership.interface)")
    }

    private var ipv6Descriptor: Int32 {
        switch ipv6Socket {
        case .some(let ipv6Socket): ipv6Socket.rawValue
        case .none: -1
        }
    }
}
