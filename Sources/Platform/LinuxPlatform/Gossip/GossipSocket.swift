internal import CLinux
internal import Glibc
public import Wire

/// The UDP sockets for gossip between nodes: IPv4 and IPv6; unicast, broadcast and multicast.
///
/// No call blocks. Send errors are not fatal, because links go up and down.
public final class GossipSocket {
    /// A received datagram.
    public struct Datagram: Hashable, Sendable {
        /// The payload: at most `maxDatagramSize` bytes, or one byte more if an oversized datagram was truncated.
        public let bytes: [UInt8]
        /// The sender's address, which replies go to.
        public let source: SocketAddress
        /// The index of the receiving interface.
        public let interface: UInt32
        /// The destination address in the IP header.
        public let destination: IPAddress
    }

    /// The largest datagram that nodes send, in bytes.
    public static let maxDatagramSize = 1200
    /// The IPv4 multicast group, 239.255.73.73, in the administratively scoped local range (RFC 2365 §6.1).
    public static let ipv4Group = IPAddress.v4(0xEFFF_4949)
    /// The IPv6 multicast group, ff12::8000:7373: link-local and transient, with a group ID from the dynamic range (RFC
    /// 4291 §2.7, RFC 3307 §4.3).
    public static let ipv6Group = IPAddress.v6(0xFF12_0000_0000_0000, 0x8000_7373)

    /// The UDP port.
    public let port: UInt16
    /// The number of our own broadcasts that looped back and that `receive` dropped.
    public private(set) var loopedBackCount: UInt64 = 0

    /// The number of link-only datagrams that `receive` dropped because they may have been routed.
    ///
    /// This includes on-link IPv4 multicast datagrams (TTL 1), which also arrive by broadcast.
    public private(set) var offLinkCount: UInt64 = 0

    private let linkOnlyPrefix: [UInt8]
    private let ipv4Socket: Descriptor
    private let ipv6Socket: Descriptor?
    private var ipv4FloodFilter: GossipFloodFilter
    private var ipv6FloodFilter: GossipFloodFilter?
    private var broadcastTargets: [BroadcastTarget] = []
    private var ownAddresses: Set<IPAddress> = []
    /// The multicast group memberships, which another thread may manage.
    public let groups: GossipGroups
    private var buffer = [UInt8](repeating: 0, count: maxDatagramSize + 1)

    /// Binds the UDP port on the wildcard addresses of the calling thread's network namespace; port 0 picks a free one.
    ///
    /// Falls back to IPv4 only if the kernel has no IPv6. Throws with advice if the port is in use.
    /// - Parameter requiredPrefix: the bytes that a datagram must start with. The kernel drops all others before they
    ///   use queue space or wake a thread.
    /// - Parameter linkOnlyPrefix: datagrams that start with these bytes are accepted only from this link, because
    ///   nothing else shows where they come from. If empty, there is no such restriction.
    public init(port: UInt16, requiredPrefix: [UInt8] = [], linkOnlyPrefix: [UInt8] = []) throws(SystemError) {
        self.linkOnlyPrefix = linkOnlyPrefix
        let ipv4Socket = try Self.open(AF_INET, .v4(0), port, requiredPrefix)
        let boundPort = bramble_local_port(ipv4Socket.rawValue)
        self.port = UInt16(clamping: boundPort)
        ipv4FloodFilter = GossipFloodFilter(socket: ipv4Socket.rawValue, isIPv4: true, requiredPrefix: requiredPrefix)
        self.ipv4Socket = ipv4Socket
        do throws(SystemError) {
            let ipv6Socket = try Self.open(AF_INET6, .v6(0, 0), self.port, requiredPrefix)
            ipv6FloodFilter = GossipFloodFilter(
                socket: ipv6Socket.rawValue, isIPv4: false, requiredPrefix: requiredPrefix)
            self.ipv6Socket = consume ipv6Socket
        } catch {
            guard [EAFNOSUPPORT, EADDRNOTAVAIL, ENOPROTOOPT].contains(error.code) else { throw error }
            ipv6Socket = nil
        }
        groups = try GossipGroups(
            ipv4Socket: self.ipv4Socket.rawValue, ipv6Socket: Self.rawDescriptor(of: self.ipv6Socket))
    }

    /// The file descriptors to poll for reading, IPv4 first.
    public var descriptors: [Int32] {
        switch ipv6Socket {
        case .some(let ipv6Socket): [ipv4Socket.rawValue, ipv6Socket.rawValue]
        case .none: [ipv4Socket.rawValue]
        }
    }

    /// The number of datagrams that the kernel dropped, because of the filter or a full receive queue.
    public var kernelDropCount: UInt64 {
        descriptors.reduce(0) { $0 + UInt64(bramble_drop_count($1)) }
    }

    /// Sets the interfaces for gossip, and the floating addresses, which are never used as a source.
    ///
    /// Call this and `groups.join` whenever interfaces or addresses change. `unicastOnly` disables broadcast and
    /// multicast.
    public func update(interfaces: [Interface], floating: Set<IPAddress> = [], unicastOnly: Bool = false) {
        ownAddresses = Set(interfaces.flatMap(\.addresses).map(\.ip))
        broadcastTargets =
            unicastOnly ? [] : interfaces.flatMap { BroadcastTarget.all(of: $0, except: floating, port: port) }
    }

    /// Sets the addresses of current and former members, whose datagrams have priority during a flood.
    ///
    /// Call this several times a second.
    public func update(members: Set<IPAddress>, at now: Instant) {
        ipv4FloodFilter.update(members: members, at: now)
        ipv6FloodFilter?.update(members: members, at: now)
    }

    /// Reads the queued datagrams in order, at most `limit` per address family; never blocks.
    ///
    /// A caller that knows which descriptor is ready can skip the other with `ipv4` or `ipv6`.
    public func receive(limit: Int = 64, ipv4 readsIPv4: Bool = true, ipv6 readsIPv6: Bool = true) -> [Datagram] {
        var datagrams: [Datagram] = []
        if readsIPv4 {
            ipv4FloodFilter.tightenIfCongested()
            receive(ipv4Socket.rawValue, limit: limit, into: &datagrams)
        }
        if readsIPv6, ipv6Descriptor >= 0 {
            ipv6FloodFilter?.tightenIfCongested()
            receive(ipv6Descriptor, limit: limit, into: &datagrams)
        }
        return datagrams
    }

    /// Sends one datagram. Returns nil on success, otherwise the error.
    ///
    /// Unless `source` is given, the kernel selects the source address. It never selects an address added by
    /// `FloatingAddresses`.
    public func send(_ bytes: [UInt8], to address: SocketAddress, from source: IPAddress? = nil) -> SystemError? {
        let endpoint = bramble_endpoint(address.ip, port: address.port, interface: address.interface)
        return send(bytes, endpoint, source.map { bramble_endpoint($0, interface: address.interface) })
    }

    /// Sends one datagram to all hosts on every interface of the last `update`, from the interface's own address.
    ///
    /// Uses IPv4 directed broadcast, limited broadcast and multicast, or IPv6 multicast on interfaces without IPv4.
    /// Receivers may get duplicates. Returns an error for each failed send.
    public func broadcast(_ bytes: [UInt8]) -> [SystemError] {
        broadcastTargets.compactMap { send(bytes, $0.destination, $0.source) }
    }

    /// Sends one datagram by multicast only, on every interface of the last `update`. Returns an error for each failed
    /// send.
    public func multicast(_ bytes: [UInt8]) -> [SystemError] {
        broadcastTargets.filter(\.isMulticast).compactMap { send(bytes, $0.destination, $0.source) }
    }

    private func receive(_ descriptor: Int32, limit: Int, into datagrams: inout [Datagram]) {
        var source = bramble_endpoint()
        var destination = bramble_endpoint()
        var hopLimit: Int32 = 0
        for _ in 0..<limit {
            let count = bramble_receive(descriptor, &buffer, buffer.count, &source, &destination, &hopLimit)
            if count < 0 {
                if errno == EAGAIN { break }
                continue  // EINTR, or an asynchronous error caused by an earlier datagram
            }
            guard let from = source.ip, let to = destination.ip else { continue }
            if source.port == port && ownAddresses.contains(from) {
                loopedBackCount += 1
                continue
            }
            let bytes = Array(buffer.prefix(count))
            if hopLimit != Self.onLinkHopLimit, !linkOnlyPrefix.isEmpty, bytes.starts(with: linkOnlyPrefix) {
                offLinkCount += 1
                continue
            }
            datagrams.append(
                Datagram(
                    bytes: bytes,
                    source: SocketAddress(ip: from, port: source.port, interface: source.interface),
                    interface: destination.interface, destination: to))
        }
    }

    private func send(_ bytes: [UInt8], _ to: bramble_endpoint, _ origin: bramble_endpoint?) -> SystemError? {
        let descriptor = Int32(to.family) == AF_INET ? ipv4Socket.rawValue : ipv6Descriptor
        var to = to
        let sent: Int
        if var origin {
            sent = bramble_send(descriptor, bytes, bytes.count, &to, &origin)
        } else {
            sent = bramble_send(descriptor, bytes, bytes.count, &to, nil)
        }
        guard sent != bytes.count else { return nil }
        return .fromErrno(
            "send to \(to.ip.map(\.description) ?? "?")" + (to.interface == 0 ? "" : " on interface \(to.interface)"))
    }

    private var ipv6Descriptor: Int32 { Self.rawDescriptor(of: ipv6Socket) }

    private static func rawDescriptor(of socket: borrowing Descriptor?) -> Int32 {
        switch socket {
        case .some(let socket): socket.rawValue
        case .none: -1
        }
    }
}
