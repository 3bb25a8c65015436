internal import CLinux
internal import Glibc

/// Hears the ARP packets that others send on a link to everyone or to this machine, to find out who else uses an address.
public final class ARPWatcher: Sendable {
    /// One packet.
    public struct ReceivedPacket: Hashable, Sendable {
        /// What it says.
        public let packet: ARPPacket
        /// The index of the interface it came in by.
        public let interface: UInt32
    }

    /// What came in since the last call.
    public struct Batch: Hashable, Sendable {
        /// The packets that make sense, oldest first.
        public var packets: [ReceivedPacket] = []
        /// How many others there were.
        public var malformedCount = 0
    }

    private let socket: Descriptor

    /// Listens on the interface with this index, or on all of them (0). Needs CAP_NET_RAW.
    public init(interface: UInt32 = 0) throws(SystemError) {
        do throws(SystemError) {
            let type = Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue)
            // The protocol comes with the bind, so nothing from other interfaces gets in between.
            socket = try .socket(AF_PACKET, type, 0, "a packet socket")
        } catch {
            throw error.withAdvice(error.code == EPERM ? rawSocketAdvice : nil)
        }
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, SO_RCVBUF, 1 << 16)
        try BPFFilter.attach(BPFFilter.requireAddressedToHost(), to: socket.rawValue)
        try check(bramble_bind_packet(socket.rawValue, EtherType.arp, interface), "listen for ARP")
    }

    /// From now on, hears only of packets whose sender says that it has one of these addresses: a busy network has
    /// hundreds of others a second, which need wake no one. Thousands of addresses are too many to tell apart here: then
    /// it hears of all.
    public func listen(for addresses: [UInt32]) throws(SystemError) {
        // The sender's address stands 14 bytes into the packet (RFC 826).
        let program = BPFFilter.requireAddressedToHost(then: BPFFilter.accept(ifWordAt: [14], isOneOf: addresses))
        try BPFFilter.attach(program, to: socket.rawValue)
    }

    /// To be watched for reading.
    public var descriptor: Int32 { socket.rawValue }

    /// The packets since the last call, at most `limit` of them; never blocks.
    public func drain(limit: Int = 64) -> Batch {
        var result = Batch()
        var buffer = [UInt8](repeating: 0, count: 64)
        var interface: UInt32 = 0
        var source = [UInt8](repeating: 0, count: 6)
        for _ in 0..<limit {
            let count = bramble_receive_packet(socket.rawValue, &buffer, buffer.count, &interface, &source)
            if count < 0 {
                // The interface went down (ENETDOWN): said once, and nothing is lost by going on.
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
