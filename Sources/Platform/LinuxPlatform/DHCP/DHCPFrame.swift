public import Wire

/// Encodes and decodes Ethernet/IPv4/UDP frames for DHCP, because a client without an address cannot use a UDP socket.
public struct DHCPFrame: Hashable, Sendable {
    /// The Ethernet address of the sender.
    public let source: MACAddress
    /// The UDP payload.
    public let message: [UInt8]

    /// Builds a frame from UDP port 68 to port 67. The default is a broadcast from 0.0.0.0 (RFC 2131 §4.1).
    public static func request(
        _ message: [UInt8], from mac: MACAddress, to: MACAddress = .broadcast, sourceIP: UInt32 = 0,
        destinationIP: UInt32 = .max
    ) -> [UInt8] {
        var datagram = ByteWriter(capacity: message.count + 8)
        datagram.writeInteger(clientPort)
        datagram.writeInteger(serverPort)
        datagram.writeInteger(UInt16(8 + message.count))
        datagram.writeInteger(UInt16(0))
        datagram.writeBytes(message)
        let sum = InternetChecksum.compute(pseudoHeader(sourceIP, destinationIP, datagram.bytes.count) + datagram.bytes)
        // A checksum of zero is sent as all ones, because zero means "no checksum" (RFC 768).
        let udp = checksummed(datagram.bytes, sum == 0 ? .max : sum, at: 6)
        var header = ByteWriter(capacity: 20)
        header.writeInteger(UInt16(0x4510))  // version 4, five words, low delay
        header.writeInteger(UInt16(20 + udp.count))
        header.writeInteger(UInt32(0))
        header.writeInteger(UInt8(64))
        header.writeInteger(udpProtocol)
        header.writeInteger(UInt16(0))
        header.writeInteger(sourceIP)
        header.writeInteger(destinationIP)
        let ip = checksummed(header.bytes, InternetChecksum.compute(header.bytes), at: 10)
        return EthernetFrame.ipv4(to: to, from: mac, ip + udp)
    }

    /// Parses a frame addressed to UDP port 68, ignoring trailing padding.
    ///
    /// Throws `truncated` or `badValue` for any other frame and for a wrong checksum.
    /// - Parameter isChecksumPending: the frame comes from this host and its UDP checksum has not been computed
    ///   (checksum offload).
    public init(decoding bytes: [UInt8], isChecksumPending: Bool) throws(DecodeError) {
        var reader = ByteReader(bytes)
        _ = try reader.readBytes(6)
        guard let source = MACAddress(bytes: Array(try reader.readBytes(6))), try reader.readInteger() == EtherType.ipv4
        else {
            throw .badValue
        }
        let remaining = reader.readRemainingBytes()
        guard let first = remaining.first, first >> 4 == 4, first & 0xF >= 5 else { throw .badValue }
        let headerSize = Int(first & 0xF) * 4
        var ip = ByteReader(remaining)
        let header = Array(try ip.readBytes(headerSize))
        guard InternetChecksum.compute(header) == 0 else { throw .badValue }
        var fields = ByteReader(header)
        _ = try fields.readInteger(UInt16.self)
        let totalLength = Int(try fields.readInteger(UInt16.self))
        _ = try fields.readInteger(UInt16.self)
        let fragment = try fields.readInteger(UInt16.self)
        _ = try fields.readInteger(UInt8.self)
        guard fragment & 0x3FFF == 0, try fields.readInteger() == Self.udpProtocol, totalLength >= headerSize else {
            throw .badValue
        }
        _ = try fields.readInteger(UInt16.self)
        let (from, to) = (try fields.readInteger(UInt32.self), try fields.readInteger(UInt32.self))
        let datagram = Array(try ip.readBytes(totalLength - headerSize))
        var udp = ByteReader(datagram)
        guard try udp.readInteger() == Self.serverPort, try udp.readInteger() == Self.clientPort else {
            throw .badValue
        }
        let length = Int(try udp.readInteger(UInt16.self))
        guard length >= 8, length <= datagram.count else { throw .truncated }
        let checksum = try udp.readInteger(UInt16.self)
        let checksumInput = Self.pseudoHeader(from, to, length) + datagram.prefix(length)
        guard isChecksumPending || checksum == 0 || InternetChecksum.compute(checksumInput) == 0 else {
            throw .badValue
        }
        self.source = source
        message = Array(datagram[8..<length])
    }

    private static func pseudoHeader(_ from: UInt32, _ to: UInt32, _ count: Int) -> [UInt8] {
        var writer = ByteWriter(capacity: 12)
        writer.writeInteger(from)
        writer.writeInteger(to)
        writer.writeInteger(UInt16(udpProtocol))
        writer.writeInteger(UInt16(count))
        return writer.bytes
    }

    /// Returns `bytes` with the checksum field at `offset` set to `sum`.
    private static func checksummed(_ bytes: [UInt8], _ sum: UInt16, at offset: Int) -> [UInt8] {
        bytes[..<offset] + [UInt8(sum >> 8), UInt8(sum & 0xFF)] + bytes[(offset + 2)...]
    }

    private static let udpProtocol: UInt8 = 17
    private static let serverPort: UInt16 = 67
    private static let clientPort: UInt16 = 68
}
