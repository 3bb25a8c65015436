internal import CLinux
internal import Glibc

/// Receives ARP packets that are broadcast or addressed to this machine, to detect other users of an address.
public final class ARPWatcher: Sendable {
    /// A received ARP packet.
    public struct ReceivedPacket: Hashable, Sendable {
        /// The parsed packet.
        public let packet: ARPPacket
        /// The index of the receiving interface.
        public let interface: UInt32
    }

    /// The result of one `drain` call.
    public struct Batch: Hashable, Sendable {
        /// The valid packets, oldest first.
        public var packets: [ReceivedPacket] = []
        /// The number of packets that could not be parsed.
        public var malformedCount = 0
    }

    private let socket: Descriptor

    /// Listens on the interface with this index, or on all of them (0). Needs CAP_NET_RAW.
    public init(interface: UInt32 = 0) throws(SystemError) {
        socket = try .packetSocket(Int32(SOCK_DGRAM.rawValue))
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, SO_RCVBUF, 1 << 16)
        try BPFFilter.attach(BPFFilter.requireAddressedToHost(), to: socket.rawValue)
        try check(bramble_bind_packet(socket.rawValue, EtherType.arp, interface), "listen for ARP")
    }

    /// Attaches a filter that accepts only packets from `addresses` or from virtual routers, and replies to probes.
    ///
    /// This avoids hundreds of wake-ups per second on a busy network. If there are too many addresses for the filter,
    /// all packets are accepted.
    public func listen(for addresses: [UInt32]) throws(SystemError) {
        // The sender's MAC and IP address are at offsets 8 and 14, and the target's IP address at 24 (RFC 826).
        var program = BPFFilter.accept(ifWordAt: [14], isOneOf: addresses)
        program = BPFFilter.accept(ifWordAt: [8], isOneOf: [MACAddress.virtualRouterPrefix], else: program)
        program = BPFFilter.requireAddressedToHost(then: BPFFilter.accept(ifWordAt: [24], isOneOf: [0], else: program))
        try BPFFilter.attach(program, to: socket.rawValue)
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { socket.rawValue }

    /// Reads at most `limit` queued packets; never blocks.
    public func drain(limit: Int = 64) -> Batch {
        var result = Batch()
        var buffer = [UInt8](repeating: 0, count: 64)
        var interface: UInt32 = 0
        var source = [UInt8](repeating: 0, count: 6)
        for _ in 0..<limit {
            let count = bramble_receive_packet(socket.rawValue, &buffer, buffer.count, &interface, &source)
            if count < 0 {
                // ENETDOWN is reported once when the interface goes down, so it is safe to continue.
                if errno == EINTR || errno == ENETDOWN { continue }
                break
            }
            guard let packet = try? ARPPacket(decoding: Array(buffer.prefix(count))) else {
                result.malformedCount += 1
                continue
            }
            result.packets.append(ReceivedPacket(packet: packet, interface: interface))
        }
        return result
    }
}
