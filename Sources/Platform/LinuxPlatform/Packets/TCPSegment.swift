public import Wire

/// A TCP segment without data (RFC 9293 §3.1), and the addresses of its IP packet.
public struct TCPSegment: Hashable, Sendable {
    /// The sender's address and port.
    public let source: SocketAddress
    /// The receiver's address and port.
    public let destination: SocketAddress
    /// The header after the ports, with its options and a zero checksum.
    private let fields: [UInt8]

    private static let protocolNumber: UInt8 = 6
    private static let (synFlag, ackFlag): (UInt8, UInt8) = (0x02, 0x10)
    /// The offsets in `fields`.
    private static let (lengthOffset, flagsOffset, checksumOffset) = (8, 9, 12)

    /// Whether the segment opens a connection.
    public var isSYN: Bool { fields[Self.flagsOffset] & (Self.synFlag | Self.ackFlag) == Self.synFlag }

    /// Creates a bare ACK. Both addresses must have the same IP version.
    public init(from source: SocketAddress, to destination: SocketAddress, sequence: UInt32, acknowledgment: UInt32) {
        var writer = ByteWriter(capacity: 16)
        writer.writeInteger(sequence)
        writer.writeInteger(acknowledgment)
        // The header's length in words, the flags, a window of 1,024, the checksum and the urgent pointer.
        writer.writeBytes([5 << 4, Self.ackFlag, 4, 0, 0, 0, 0, 0])
        (self.source, self.destination, fields) = (source, destination, writer.bytes)
    }

    /// Parses the headers of an IPv4 packet, or of an IPv6 packet without extension headers. Checksums and data are
    /// ignored.
    public init(packet: ArraySlice<UInt8>) throws(DecodeError) {
        var reader = ByteReader(packet)
        let first = try reader.readInteger(UInt8.self)
        let isIPv4 = first >> 4 == 4
        guard isIPv4 ? first & 0xF >= 5 : first >> 4 == 6 else { throw .badValue }
        let header = [first] + (try reader.readBytes(isIPv4 ? Int(first & 0xF) * 4 - 1 : 39))
        let (start, size) = isIPv4 ? (12, 4) : (8, 16)
        guard header[isIPv4 ? 9 : 6] == Self.protocolNumber,
            let sourceIP = IPAddress(bytes: Array(header[start..<start + size])),
            let destinationIP = IPAddress(bytes: Array(header[start + size..<start + 2 * size]))
        else { throw .badValue }
        source = SocketAddress(ip: sourceIP, port: try reader.readInteger())
        destination = SocketAddress(ip: destinationIP, port: try reader.readInteger())
        var fields = Array(try reader.readBytes(16))
        let length = Int(fields[Self.lengthOffset] >> 4) * 4
        guard length >= 20 else { throw .badValue }
        fields += try reader.readBytes(length - 20)
        (fields[Self.checksumOffset], fields[Self.checksumOffset + 1]) = (0, 0)
        self.fields = fields
    }

    /// The IP packet. An IPv4 header's checksum is left to the kernel.
    public var packet: [UInt8] {
        let (length, addresses) = (UInt16(4 + fields.count), source.ip.bytes + destination.ip.bytes)
        var segment = Self.bytes(source.port) + Self.bytes(destination.port) + fields
        // The pseudo-headers of both IP versions have the same sum as this.
        let checksum = InternetChecksum.compute(addresses + [0, Self.protocolNumber] + Self.bytes(length) + segment)
        segment.replaceSubrange(4 + Self.checksumOffset..<6 + Self.checksumOffset, with: Self.bytes(checksum))
        var header: [UInt8]
        if source.ip.isIPv4 {
            header = [0x45, 0] + Self.bytes(20 + length)
            header += [0, 0, 0x40, 0, 64, Self.protocolNumber, 0, 0]
        } else {
            header = [0x60, 0, 0, 0] + Self.bytes(length)
            header += [Self.protocolNumber, 64]
        }
        return header + addresses + segment
    }

    private static func bytes(_ value: UInt16) -> [UInt8] { [UInt8(value >> 8), UInt8(value & 0xFF)] }
}
