internal import CLinux

/// Builds classic BPF programs for use as socket filters (SO_ATTACH_FILTER).
enum BPFFilter {
    /// A conditional jump spans at most 255 instructions, so each block of comparisons gets its own jump target.
    private static let maxComparisonsPerBlock = 200
    /// The kernel allows 4096 instructions, within net.core.optmem_max (20 KiB on older kernels). Each takes 8 bytes,
    /// or 16 for a comparison with a value of 2³¹ or more. While a filter is being replaced, both must fit.
    static let maxComparisons = 600

    private static let returnAccept = statement(BPF_RET | BPF_K, UInt32.max)
    private static let returnDrop = statement(BPF_RET | BPF_K, 0)

    /// Accepts a packet if a 32-bit word at one of the offsets equals one of the values (in host order).
    ///
    /// Otherwise continues with `next`, which drops by default. With more than `maxComparisons` it accepts every
    /// packet, so the reader must check again.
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

    /// Drops a packet unless the byte at `offset` is one of the values, then continues with `next`.
    static func require(byteAt offset: UInt32, isOneOf values: [UInt32], then next: [sock_filter]) -> [sock_filter] {
        var program = [statement(BPF_LD | BPF_B | BPF_ABS, offset)]
        for (index, value) in values.enumerated() {
            program.append(jump(ifEqualTo: value, forward: UInt8(truncatingIfNeeded: values.count - index)))
        }
        return program + [returnDrop] + next
    }

    /// Drops packets addressed to other hosts, then continues with `next`.
    ///
    /// These arrive in promiscuous mode (a bridge, a capture). The kernel also marks packets of unconfigured VLANs as
    /// PACKET_OTHERHOST.
    static func requireAddressedToHost(then next: [sock_filter] = [returnAccept]) -> [sock_filter] {
        let packetType = UInt32(bitPattern: SKF_AD_OFF + SKF_AD_PKTTYPE)
        return require(
            byteAt: packetType, isOneOf: [PACKET_HOST, PACKET_BROADCAST, PACKET_MULTICAST].map(UInt32.init), then: next)
    }

    /// Drops a UDP datagram unless its payload starts with `bytes`, then continues with `next`, which accepts by
    /// default.
    ///
    /// A UDP socket's filter sees the packet from the UDP header on. Datagrams that are too short are dropped.
    static func accept(
        ifPayloadStartsWith bytes: [UInt8], then next: [sock_filter] = [returnAccept]
    ) -> [sock_filter] {
        let header: UInt32 = 8
        return bytes.enumerated().reversed().reduce(next) { program, byte in
            require(byteAt: header + UInt32(byte.offset), isOneOf: [UInt32(byte.element)], then: program)
        }
    }

    /// Accepts a random one in `count` packets; `count` must be a power of two.
    static func accept(oneIn count: UInt32) -> [sock_filter] {
        [
            statement(BPF_LD | BPF_W | BPF_ABS, UInt32(bitPattern: SKF_AD_OFF + SKF_AD_RANDOM)),
            statement(BPF_ALU | BPF_AND | BPF_K, count - 1),
            jump(ifEqualTo: 0, forward: 1),
            returnDrop, returnAccept,
        ]
    }

    /// Converts an offset in the IP header to a filter offset that works on any socket type (SKF_NET_OFF).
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
