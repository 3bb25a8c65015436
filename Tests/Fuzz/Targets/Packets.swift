import Wire

@testable import LinuxPlatform

/// Targets for the frames that any machine on the LAN can send: ARP, IPv6 neighbour discovery and DHCP.
extension FuzzTarget {
    private static let mac = MACAddress(bytes: [2, 0, 0, 0, 0, 1]) ?? .zero
    private static let address = IPAddress.v6(0xFE80_0000_0000_0000, 0x0200_00FF_FE00_0001)
    private static let ethernetHeaderSize = 14

    static let arp = FuzzTarget("arp", maxLength: 64) {
        let packets = [
            ARPPacket.probe(for: 0x0A4D_00FA, from: mac), .announcement(of: 0x0A4D_00FA, at: mac, .request),
            .announcement(of: 0x0A4D_00FA, at: mac, .reply),
        ]
        return packets.map(\.encoded)
    } check: { bytes throws(Violation) in
        guard let packet = try? ARPPacket(decoding: bytes) else { return }
        try require(bytes.starts(with: packet.encoded), "an ARP packet has another encoding than it was read from")
        try require((try? ARPPacket(decoding: packet.encoded)) == packet, "an ARP packet changes on the way")
    }

    /// An IPv6 neighbour discovery packet. If the first byte is 1, its length and checksum are fixed first, because
    /// random ones are rarely valid.
    static let neighbour = FuzzTarget("neighbour", maxLength: 400) {
        let frames = [
            NeighbourAdvertisement.frame(for: address, at: mac),
            NeighbourSolicitation.frame(for: address, from: mac, nonce: [1, 2, 3, 4, 5, 6]),
        ]
        return frames.compactMap { $0 }.flatMap { frame in
            [[0] + frame[ethernetHeaderSize...], [1] + frame[ethernetHeaderSize...]]
        }
    } check: { bytes throws(Violation) in
        var packet = Array(bytes.dropFirst())
        if bytes.first == 1 { packet = withValidLengthAndChecksum(packet) }
        guard let claim = try? NeighbourClaim(decoding: packet) else { return }
        try require(packet.count >= 64, "a claim was read from fewer bytes than a message has")
        let source = IPAddress(bytes: Array(packet[8..<24]))
        let target = IPAddress(bytes: Array(packet[48..<64]))
        try require(claim.ip == source || claim.ip == target, "a claim to an address that the packet does not name")
        try require(!claim.isProbe || claim.ip == target, "a question about another address than the target")
        try require(claim.nonce.isEmpty || claim.nonce.count % 8 == 6, "a nonce of \(claim.nonce.count) bytes")
        try require(claim.nonce.count < packet.count, "a nonce longer than its packet")
        guard let frame = NeighbourAdvertisement.frame(for: claim.ip, at: mac) else {
            throw Violation(description: "a claim to an address that is not IPv6")
        }
        let announced = try? NeighbourClaim(decoding: Array(frame[ethernetHeaderSize...]))
        try require(announced?.ip == claim.ip && announced?.mac == mac, "an advertisement changes on the way")
    }

    /// The IPv6 packet with a correct payload length and ICMPv6 checksum.
    private static func withValidLengthAndChecksum(_ packet: [UInt8]) -> [UInt8] {
        guard packet.count >= 44, let from = IPAddress(bytes: Array(packet[8..<24])),
            let to = IPAddress(bytes: Array(packet[24..<40]))
        else { return packet }
        var packet = packet
        let length = packet.count - 40
        packet[4] = UInt8(truncatingIfNeeded: length >> 8)
        packet[5] = UInt8(truncatingIfNeeded: length)
        packet.replaceSubrange(42..<44, with: [0, 0])
        let sum = NeighbourDiscovery.checksum(Array(packet[40...]), from: from, to: to)
        packet.replaceSubrange(42..<44, with: sum)
        return packet
    }

    /// An Ethernet frame with a DHCP message. Bit 0 of the first byte fixes the checksums. Bit 1 marks the checksum as
    /// not yet computed, as in a frame from this machine.
    static let dhcpFrame = FuzzTarget("dhcp-frame", maxLength: 800) {
        let frame = withSwappedPorts(DHCPFrame.request([1, 2, 3, 4, 5, 6, 7, 8, 9], from: mac))
        return [[0] + frame, [1] + frame, [2] + frame, [1] + frame + [0, 0, 0]]
    } check: { bytes throws(Violation) in
        var frame = Array(bytes.dropFirst())
        let flags = bytes.first ?? 0
        if flags & 1 != 0 { frame = withValidChecksums(frame) }
        guard let decoded = try? DHCPFrame(decoding: frame, isChecksumPending: flags & 2 != 0) else { return }
        try require(decoded.message.count + ethernetHeaderSize + 28 <= frame.count, "a message longer than its frame")
        try require(decoded.source.bytes == Array(frame[6..<12]), "another sender than the frame's")
        let reencoded = withSwappedPorts(DHCPFrame.request(decoded.message, from: decoded.source))
        try require(
            (try? DHCPFrame(decoding: reencoded, isChecksumPending: false)) == decoded, "a frame changes on the way")
    }

    /// The frame with its UDP ports swapped, which turns a client's frame into a server's.
    private static func withSwappedPorts(_ frame: [UInt8]) -> [UInt8] {
        var frame = frame
        frame.swapAt(34, 36)
        frame.swapAt(35, 37)
        return frame
    }

    /// The frame with a correct IPv4 header checksum and no UDP checksum.
    private static func withValidChecksums(_ frame: [UInt8]) -> [UInt8] {
        guard frame.count > ethernetHeaderSize else { return frame }
        var frame = frame
        let size = Int(frame[ethernetHeaderSize] & 0xF) * 4
        guard size >= 20, frame.count >= ethernetHeaderSize + size + 8 else { return frame }
        frame[ethernetHeaderSize + 10] = 0
        frame[ethernetHeaderSize + 11] = 0
        let sum = InternetChecksum.compute(Array(frame[ethernetHeaderSize..<ethernetHeaderSize + size]))
        frame[ethernetHeaderSize + 10] = UInt8(sum >> 8)
        frame[ethernetHeaderSize + 11] = UInt8(sum & 0xFF)
        // A zero UDP checksum means that there is none.
        frame[ethernetHeaderSize + size + 6] = 0
        frame[ethernetHeaderSize + size + 7] = 0
        return frame
    }
}
