internal import CLinux
internal import Glibc
public import Wire

/// The UDP port that the nodes talk through: IPv4 and IPv6, unicast, broadcast and multicast.
///
/// It never blocks, and no failure to send is fatal: networks come and go.
public final class GossipSocket {
    /// A datagram that came in.
    public struct Datagram: Hashable, Sendable {
        /// What it holds: at most `maxDatagramSize` bytes, or one more when it was longer than that.
        public let bytes: [UInt8]
        /// Where it came from, and where an answer goes.
        public let source: SocketAddress
        /// The index of the interface it came in by.
        public let interface: UInt32
        /// The address it was sent to.
        public let destination: IPAddress
    }

    /// The longest datagram that the nodes send (bytes).
    public static let maxDatagramSize = 1200
    /// The IPv4 multicast group, 239.255.73.73: in the local scope, which no router may pass on (RFC 2365 §6.1).
    public static let ipv4Group = IPAddress.v4(0xEFFF_4949)
    /// The IPv6 multicast group, ff12::8000:7373: of this link, not assigned by anyone, with a group number from the
    /// range that is free for such use (RFC 4291 §2.7, RFC 3307 §4.3).
    public static let ipv6Group = IPAddress.v6(0xFF12_0000_0000_0000, 0x8000_7373)

    /// The UDP port.
    public let port: UInt16
    /// Datagrams that were our own broadcasts, heard again: left out of `receive`.
    public private(set) var loopedBackCount: UInt64 = 0

    /// Datagrams that were left out of `receive` because a router may have passed them on: those of our own link that came
    /// by IPv4 multicast are among them, which come by broadcast as well.
    public private(set) var offLinkCount: UInt64 = 0

    private let linkOnlyPrefix: [UInt8]
    private let ipv4Socket: Descriptor
    private let ipv6Socket: Descriptor?
    private var ipv4FloodFilter: GossipFloodFilter
    private var ipv6FloodFilter: GossipFloodFilter?
    private var broadcastTargets: [BroadcastTarget] = []
    private var ownAddresses: Set<IPAddress> = []
    /// The multicast groups that are heard, which another thread may see to.
    public let groups: GossipGroups
    private var buffer = [UInt8](repeating: 0, count: maxDatagramSize + 1)

    /// Takes the UDP port on every address of the calling thread's network namespace (port 0: any free one).
    ///
    /// Without IPv6 in the kernel it does with IPv4 alone. A port in use is an error that says so.
    /// - Parameter beginning: what a datagram must begin with. The kernel drops every other before it takes a place in
    ///   the queue, which good ones need too, and before it wakes anyone.
    /// - Parameter local: what begins so is taken from this link alone, for nothing else tells where it comes from. Empty:
    ///   everything comes from anywhere.
    public init(port: UInt16, requiredPrefix: [UInt8] = [], linkOnlyPrefix: [UInt8] = []) throws(SystemError) {
        self.linkOnlyPrefix = linkOnlyPrefix
        let ipv4Socket = try Self.open(AF_INET, .v4(0), port, requiredPrefix)
        let boundPort = bramble_local_port(ipv4Socket.rawValue)
        self.port = UInt16(clamping: boundPort)
        ipv4FloodFilter = GossipFloodFilter(to: ipv4Socket.rawValue, isIPv4: true, requiredPrefix: requiredPrefix)
        self.ipv4Socket = ipv4Socket
        do throws(SystemError) {
            let ipv6Socket = try Self.open(AF_INET6, .v6(0, 0), self.port, requiredPrefix)
            ipv6FloodFilter = GossipFloodFilter(to: ipv6Socket.rawValue, isIPv4: false, requiredPrefix: requiredPrefix)
            self.ipv6Socket = consume ipv6Socket
        } catch {
            guard [EAFNOSUPPORT, EADDRNOTAVAIL, ENOPROTOOPT].contains(error.code) else { throw error }
            ipv6Socket = nil
        }
        groups = try GossipGroups(
            ipv4Socket: self.ipv4Socket.rawValue, ipv6Socket: Self.rawDescriptor(of: self.ipv6Socket))
    }

    /// To be watched for reading; that of IPv4 first.
    public var descriptors: [Int32] {
        switch ipv6Socket {
        case .some(let ipv6Socket): [ipv4Socket.rawValue, ipv6Socket.rawValue]
        case .none: [ipv4Socket.rawValue]
        }
    }

    /// How many datagrams the kernel has dropped: they began otherwise, or the queue was full.
    public var kernelDropCount: UInt64 {
        descriptors.reduce(0) { $0 + UInt64(bramble_dropped($1)) }
    }

    /// Says which interfaces gossip uses from now on, and which of their addresses float and so are never sent from.
    ///
    /// To be called again whenever interfaces or addresses change, as is `groups.join`. With `unicastOnly` nothing is sent to
    /// everyone.
    public func update(interfaces: [Interface], floating: Set<IPAddress> = [], unicastOnly: Bool = false) {
        ownAddresses = Set(interfaces.flatMap(\.addresses).map(\.ip))
        broadcastTargets =
            unicastOnly ? [] : interfaces.flatMap { BroadcastTarget.all(of: $0, except: floating, port: port) }
    }

    /// Says where the members are or were: while more arrives than is read, what comes from there is heard first.
    ///
    /// To be called several times a second.
    public func update(members: Set<IPAddress>, at now: Instant) {
        ipv4FloodFilter.update(members: members, at: now)
        ipv6FloodFilter?.update(members: members, at: now)
    }

    /// The datagrams that wait, oldest first for each family, at most `limit` for each; never blocks.
    ///
    /// Who knows which descriptor is ready need not ask the other: `four` and `six` say which to read.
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

    /// Sends one datagram: nil, or why it could not leave.
    ///
    /// The kernel chooses where it is sent from, which is never a floating address as `FloatingAddresses` adds them,
    /// unless `source` names one of this machine's addresses.
    public func send(_ bytes: [UInt8], to address: SocketAddress, from source: IPAddress? = nil) -> SystemError? {
        let endpoint = bramble_endpoint(address.ip, port: address.port, interface: address.interface)
        return send(bytes, endpoint, source.map { bramble_endpoint($0, interface: address.interface) })
    }

    /// Sends one datagram to everyone on every interface of the last `update`: by IPv4 broadcast to the network and to
    /// the link and by IPv4 multicast, or by IPv6 multicast where there is no IPv4, from the interface's own address.
    ///
    /// Who hears several of them gets the same bytes again. Returns the sendings that failed.
    public func broadcast(_ bytes: [UInt8]) -> [SystemError] {
        broadcastTargets.compactMap { send(bytes, $0.destination, $0.source) }
    }

    /// Sends one datagram by multicast alone, on every interface of the last `update`. Returns the sendings that failed.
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
                continue  // a signal, or an error that an earlier datagram met on its way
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
