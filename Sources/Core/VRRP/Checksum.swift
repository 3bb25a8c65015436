public import Wire

/// How the checksum of an outgoing advertisement is computed.
public enum ChecksumMode: Hashable, Sendable {
    /// The checksum field is zero. Used inside sealed datagrams, which are already authenticated.
    case none
    /// The checksum of a plain IP packet between these two addresses.
    case packet(source: IPAddress, destination: IPAddress, coverage: IPv4ChecksumCoverage)
}

/// What the checksum of an IPv4 advertisement covers. Over IPv6 it always covers the pseudo-header.
public enum IPv4ChecksumCoverage: Hashable, Sendable {
    /// The message and a pseudo-header before it: what keepalived and FRR send and expect.
    case pseudoHeader
    /// The message alone (RFC 9568 §5.2.8).
    case messageOnly
}

/// The Internet checksum (RFC 1071) as VRRP uses it.
enum Checksum {
    /// The checksum of `message`, with its checksum field treated as zero.
    static func compute(_ message: some Collection<UInt8>, pseudoHeader: [UInt8]) -> UInt16 {
        let total = sum(pseudoHeader) + sum(message) - storedValue(message)
        return ~fold(total)
    }

    /// The pseudo-header of a message of `length` bytes (RFC 8200 §8.1; for IPv4 that of RFC 9293 §3.1).
    static func pseudoHeader(source: IPAddress, destination: IPAddress, length: Int) -> [UInt8] {
        var writer = ByteWriter(capacity: 40)
        writer.writeBytes(source.bytes)
        writer.writeBytes(destination.bytes)
        if source.isIPv4 {
            writer.writeInteger(UInt16(Advertisement.protocolNumber))
            writer.writeInteger(UInt16(truncatingIfNeeded: length))
        } else {
            writer.writeInteger(UInt32(truncatingIfNeeded: length))
            writer.writeInteger(UInt32(Advertisement.protocolNumber))
        }
        return writer.bytes
    }

    /// The checksum that the sender wrote: bytes 6 and 7.
    static func storedValue(_ message: some Collection<UInt8>) -> UInt64 {
        message.dropFirst(6).prefix(2).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// The sum of the big-endian 16-bit words; an odd last byte is the high half of a word.
    private static func sum(_ bytes: some Collection<UInt8>) -> UInt64 {
        var total: UInt64 = 0
        var isHighByte = true
        for byte in bytes {
            total += isHighByte ? UInt64(byte) << 8 : UInt64(byte)
            isHighByte.toggle()
        }
        return total
    }

    /// Reduces a sum to 16 bits by adding the carries back in (one's complement addition).
    private static func fold(_ total: UInt64) -> UInt16 {
        var folded = total
        while folded > 0xFFFF { folded = (folded & 0xFFFF) + (folded >> 16) }
        return UInt16(folded)
    }
}
