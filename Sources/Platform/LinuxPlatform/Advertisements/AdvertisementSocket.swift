internal import CLinux
internal import Glibc
internal import Synchronization
public import Wire

/// Raw IPv4 and IPv6 sockets for a link-local IP protocol such as VRRP.
///
/// Packets are sent with a hop limit of 255 (RFC 5082 §3), and received packets report the hop limit they arrived with.
/// Only `update` can block. Send errors are not fatal, because links go up and down.
public final class AdvertisementSocket: Sendable {
    /// A received packet, without its IP header.
    public struct Packet: Hashable, Sendable {
        /// The bytes after the IP header and its options.
        public let payload: [UInt8]
        /// The source address, which is not authenticated.
        public let source: IPAddress
        /// The destination address: a multicast group or a local address.
        public let destination: IPAddress
        /// The TTL or hop limit on arrival; 255 if the sender is on this link.
        public let hopLimit: UInt8
        /// The index of the receiving interface.
        public let interface: UInt32
    }

    /// The result of one `drain` call.
    public struct Batch: Hashable, Sendable {
        /// The packets, oldest first for each family.
        public var packets: [Packet] = []
        /// The number of packets that could not be parsed.
        public var malformedCount = 0
    }

    private let groups: [IPAddress]
    private let ipv4Socket: Descriptor
    private let ipv6Socket: Descriptor?
    private let joined = Mutex<Set<Membership>>([])

    /// The largest advertisement (8 header bytes and 255 IPv6 addresses) plus the largest IPv4 header.
    private static let maxPacketSize = 8 + 255 * 16 + 60

    /// Opens raw sockets for an IP protocol in the calling thread's network namespace, without joining any group.
    ///
    /// Falls back to IPv4 only if the kernel has no IPv6. Needs CAP_NET_RAW.
    /// - Parameter protocolNumber: the IP protocol, such as 112 for VRRP.
    /// - Parameter groups: the protocol's multicast groups, one per address family.
    public init(protocolNumber: UInt8, groups: [IPAddress]) throws(SystemError) {
        self.groups = groups
        ipv4Socket = try Self.open(AF_INET, protocolNumber)
        do throws(SystemError) {
            ipv6Socket = try Self.open(AF_INET6, protocolNumber)
        } catch {
            guard [EAFNOSUPPORT, EADDRNOTAVAIL, ENOPROTOOPT].contains(error.code) else { throw error }
            ipv6Socket = nil
        }
    }

    /// The file descriptors to poll for reading.
    public var descriptors: [Int32] {
        switch ipv6Socket {
        case .some(let ipv6Socket): [ipv4Socket.rawValue, ipv6Socket.rawValue]
        case .none: [ipv4Socket.rawValue]
        }
    }

    /// Joins the multicast groups on the given interfaces and leaves them on all others.
    ///
    /// Call this whenever interfaces or addresses change: a recreated interface has a new index, and a group must be
    /// rejoined after an interface has lost its address family. Returns an error for each failed join; the next call
    /// retries those. This can wait for the kernel's RTNL lock, so it may be called on another thread.
    public func update(interfaces: [Interface]) -> [SystemError] {
        joined.withLock { update(&$0, interfaces: interfaces) }
    }

    private func update(_ joined: inout Set<Membership>, interfaces: [Interface]) -> [SystemError] {
        let wanted = interfaces.filter(\.canMulticast).flatMap { interface in
            groups.filter { interface.sourceAddress(ipv4: $0.isIPv4) != nil }
                .map { Membership(group: $0, interface: interface.index, name: interface.name) }
        }
        for membership in joined.subtracting(wanted) {
            var group = membership.endpoint
            // Fails if the kernel already dropped the membership together with the interface.
            _ = bramble_leave_group(descriptor(isIPv4: membership.group.isIPv4), &group)
            joined.remove(membership)
        }
        return wanted.compactMap { membership in
            guard !joined.contains(membership) else { return nil }
            let failure = join(membership)
            if failure == nil { joined.insert(membership) }
            return failure
        }
    }

    /// Reads the queued packets, at most `limit` per address family; never blocks.
    public func drain(limit: Int = 64) -> Batch {
        var result = Batch()
        for socket in descriptors { drain(socket, limit: limit, into: &result) }
        return result
    }

    /// Sends one packet on an interface. Returns nil on success, otherwise the error.
    ///
    /// `source` must be an address of that interface. Multicast packets are not looped back.
    public func send(
        _ payload: [UInt8], from source: IPAddress, to destination: IPAddress, interface: UInt32
    ) -> SystemError? {
        var to = bramble_endpoint(destination, interface: interface)
        // A raw IPv6 socket interprets a nonzero port as a protocol number, so the endpoint's port stays 0.
        var origin = bramble_endpoint(source, interface: interface)
        let sent = bramble_send(descriptor(isIPv4: destination.isIPv4), payload, payload.count, &to, &origin)
        guard sent != payload.count else { return nil }
        return .fromErrno("send an advertisement from \(source) to \(destination) on interface \(interface)")
    }

    private func drain(_ descriptor: Int32, limit: Int, into result: inout Batch) {
        var buffer = [UInt8](repeating: 0, count: Self.maxPacketSize)
        var source = bramble_endpoint()
        var destination = bramble_endpoint()
        var hopLimit: Int32 = 0
        for _ in 0..<limit {
            let count = bramble_receive(descriptor, &buffer, buffer.count, &source, &destination, &hopLimit)
            if count < 0 {
                if errno == EAGAIN { break }
                continue  // EINTR, or an asynchronous error caused by an earlier packet
            }
            guard let from = source.ip, let to = destination.ip, let hopLimit = UInt8(exactly: hopLimit),
                let payload = Self.payload(of: buffer.prefix(count), isIPv4: from.isIPv4)
            else {
                result.malformedCount += 1
                continue
            }
            result.packets.append(
                Packet(
                    payload: Array(payload), source: from, destination: to, hopLimit: hopLimit,
                    interface: destination.interface))
        }
    }

    /// Strips the IP header, which IPv4 raw sockets deliver and IPv6 raw sockets do not. Nil if it is malformed.
    static func payload(of packet: ArraySlice<UInt8>, isIPv4: Bool) -> ArraySlice<UInt8>? {
        guard isIPv4 else { return packet }
        guard let first = packet.first, first >> 4 == 4 else { return nil }
        let header = Int(first & 0xF) * 4
        guard header >= 20, packet.count >= header else { return nil }
        return packet.dropFirst(header)
    }

    private func join(_ membership: Membership) -> SystemError? {
        let socket = descriptor(isIPv4: membership.group.isIPv4)
        guard socket >= 0 else { return nil }
        var group = membership.endpoint
        guard bramble_join_group(socket, &group) != 0, errno != EADDRINUSE else { return nil }
        return .fromErrno("join the multicast group \(membership.group) on \(membership.name)")
    }

    private func descriptor(isIPv4: Bool) -> Int32 {
        if isIPv4 { return ipv4Socket.rawValue }
        switch ipv6Socket {
        case .some(let ipv6Socket): return ipv6Socket.rawValue
        case .none: return -1
        }
    }
}

/// A multicast group membership on one interface.
private struct Membership: Hashable {
    let group: IPAddress
    let interface: UInt32
    let name: String

    var endpoint: bramble_endpoint { bramble_endpoint(group, interface: interface) }
}

extension AdvertisementSocket {
    private static func open(_ family: Int32, _ protocolNumber: UInt8) throws(SystemError) -> Descriptor {
        let socket: Descriptor
        do throws(SystemError) {
            let type = Int32(SOCK_RAW.rawValue | SOCK_NONBLOCK.rawValue)
            socket = try .socket(family, type, Int32(protocolNumber), "a socket for IP protocol \(protocolNumber)")
        } catch {
            throw error.withAdvice(error.code == EPERM || error.code == EACCES ? rawSocketAdvice : nil)
        }
        let level = Int32(family == AF_INET ? IPPROTO_IP : IPPROTO_IPV6)
        for (option, value) in family == AF_INET ? ipv4Options : ipv6Options {
            try check(
                bramble_set_option(socket.rawValue, level, option, value),
                "set up the socket for IP protocol \(protocolNumber)")
        }
        // Best effort: mark packets as network control (CS6, RFC 4594 §3.1) and prioritize them in the local queue.
        _ = bramble_set_option(socket.rawValue, level, family == AF_INET ? IP_TOS : IPV6_TCLASS, 0xC0)
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, SO_PRIORITY, 6)
        return socket
    }

    /// Hop limit 255 for every destination, no multicast loopback, and no groups that only other sockets joined.
    private static let ipv4Options: [(Int32, Int32)] = [
        (IP_PKTINFO, 1), (IP_RECVTTL, 1), (IP_TTL, 255), (IP_MULTICAST_TTL, 255), (IP_MULTICAST_LOOP, 0),
        (IP_MULTICAST_ALL, 0),
    ]
    private static let ipv6Options: [(Int32, Int32)] = [
        (IPV6_RECVPKTINFO, 1), (IPV6_RECVHOPLIMIT, 1), (IPV6_UNICAST_HOPS, 255), (IPV6_MULTICAST_HOPS, 255),
        (IPV6_MULTICAST_LOOP, 0), (IPV6_MULTICAST_ALL, 0),
    ]
}
