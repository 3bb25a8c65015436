internal import CLinux

/// Small programs of the classic BPF machine, by which the kernel decides whether a socket hears of a packet.
enum BPFFilter {
    /// A jump spans 255 instructions at most: behind so many comparisons stands what they jump to.
    private static let maxComparisonsPerBlock = 200
    /// The kernel takes 4096 instructions, and of memory for them what net.core.optmem_max allows: 20 KiB of old, eight
    /// bytes for each, or sixteen for a comparison with a value from 2³¹ on. Where a filter follows another there must be
    /// room for both.
    static let maxComparisons = 600

    private static let returnAccept = statement(BPF_RET | BPF_K, UInt32.max)
    private static let returnDrop = statement(BPF_RET | BPF_K, 0)

    /// Accepts a packet if one of the 32-bit words at these offsets is one of the values (in host order); else refuses it,
    /// or goes on with the rest. Where the values are too many for the kernel it accepts every packet, and who reads them
    /// is to look.
    static func accept(
        ifWordAt offsets: [UInt32], isOneOf values: [UInt32], else next: [sock_filter] = [returnDrop]
    ) -> [sock_filter] {
        guard offsets.count * values.count <= maxComparisons else { return [returnAccept] }
        var program: [sock_filter] = []
        for offset in offsets {
            program.append(statement(BPF_LD | BPF_W | BPF_ABS, offset))
            for start in stride(from: 0, to: values.count, by: maxComparisonsPerBlock) {
                let block = values[start..<min(start + maxComparisonsPerBlock, values.count)]
                for (index, value) in block.enumerated() {
                    program.append(jump(ifEqualTo: value, forward: UInt8(truncatingIfNeeded: block.count - index)))
                }
                program += [statement(BPF_JMP | BPF_JA, 1), returnAccept]
            }
        }
        return program + next
    }

    /// Refuses a packet unless the byte at the offset is one of the values; else goes on with the rest.
    static func require(byteAt offset: UInt32, isOneOf values: [UInt32], then next: [sock_filter]) -> [sock_filter] {
        var program = [statement(BPF_LD | BPF_B | BPF_ABS, offset)]
        for (index, value) in values.enumerated() {
            program.append(jump(ifEqualTo: value, forward: UInt8(truncatingIfNeeded: values.count - index)))
        }
        return program + [returnDrop] + next
    }

    /// Refuses a packet that is meant for another machine; else goes on with the rest. There are such where the card hears
    /// everything (a bridge, a capture), and the kernel marks those of a VLAN that is not set up here alike.
    static func requireAddressedToHost(then next: [sock_filter] = [returnAccept]) -> [sock_filter] {
        let packetType = UInt32(bitPattern: SKF_AD_OFF + SKF_AD_PKTTYPE)
        return require(
            byteAt: packetType, isOneOf: [PACKET_HOST, PACKET_BROADCAST, PACKET_MULTICAST].map(UInt32.init), then: next)
    }

    /// Accepts a UDP datagram if its payload begins with these bytes, or goes on with the rest: what a UDP socket shows its
    /// filter begins with the UDP header. What is too short for that is refused.
    static func accept(
        ifPayloadStartsWith bytes: [UInt8], then next: [sock_filter] = [returnAccept]
    ) -> [sock_filter] {
        let header: UInt32 = 8
        return bytes.enumerated().reversed().reduce(next) { program, byte in
            require(byteAt: header + UInt32(byte.offset), isOneOf: [UInt32(byte.element)], then: program)
        }
    }

    /// Accepts one packet in `count`, by chance; `count` is a power of two.
    static func accept(oneIn count: UInt32) -> [sock_filter] {
        [
            statement(BPF_LD | BPF_W | BPF_ABS, UInt32(bitPattern: SKF_AD_OFF + SKF_AD_RANDOM)),
            statement(BPF_ALU | BPF_AND | BPF_K, count - 1),
            jump(ifEqualTo: 0, forward: 1),
            returnDrop, returnAccept,
        ]
    }

    /// The offset of a byte of the IP header, whatever the socket shows its filter.
    static func ipHeaderOffset(_ offset: Int32) -> UInt32 { UInt32(bitPattern: SKF_NET_OFF + offset) }

    static func attach(_ program: [sock_filter], to socket: Int32) throws(SystemError) {
        var program = program
        let count = UInt16(truncatingIfNeeded: program.count)
        try check(bramble_attach_filter(socket, &program, count), "filter a socket")
    }

    private static func statement(_ code: Int32, _ operand: UInt32) -> sock_filter {
        sock_filter(code: UInt16(code), jt: 0, jf: 0, k: operand)
    }

    private static func jump(ifEqualTo value: UInt32, forward: UInt8) -> sock_filter {
        sock_filter(code: UInt16(BPF_JMP | BPF_JEQ | BPF_K), jt: forward, jf: 0, k: value)
    }
}
