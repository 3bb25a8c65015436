public import Wire

/// Constants and helpers shared by neighbour discovery messages (RFC 4861 §4).
enum NeighbourDiscovery {
    static let icmpv6: UInt8 = 58
    static let solicitation: UInt8 = 135
    static let advertisement: UInt8 = 136
    /// Receivers drop messages with another hop limit: they could have come from beyond the link.
    static let hopLimit: UInt8 = 255
    /// ff02::1
    static let allNodes = IPAddress.v6(0xFF02_0000_0000_0000, 1)
    static let unspecified = IPAddress.v6(0, 0)

    /// The solicited-node multicast group of `address` (RFC 4291 §2.7.1).
    static func solicitedNodeGroup(of address: IPAddress) -> IPAddress? {
        guard case .v6(_, let low) = address else { return nil }
        return .v6(0xFF02_0000_0000_0000, 0x0000_0001_FF00_0000 | low & 0xFF_FFFF)
    }

    /// Wraps an ICMPv6 message in an IPv6 packet and fills in its checksum.
    static func packet(_ message: [UInt8], from: IPAddress, to: IPAddress) -> [UInt8] {
        var packet = ByteWriter(capacity: 88)
        packet.writeInteger(UInt32(6) << 28)
        packet.writeInteger(UInt16(message.count))
        packet.writeInteger(icmpv6)
        packet.writeInteger(hopLimit)
        packet.writeBytes(from.bytes)
        packet.writeBytes(to.bytes)
        packet.writeBytes(checksummed(message, from: from, to: to))
        return packet.bytes
    }

    /// Puts the checksum over the pseudo-header and the message into the message (RFC 4443 §2.3, RFC 8200 §8.1).
    private static func checksummed(_ message: [UInt8], from: IPAddress, to: IPAddress) -> [UInt8] {
        message[..<2] + checksum(message, from: from, to: to) + message[4...]
    }

    /// Computes a message's checksum; zero if the message already contains a valid one.
    static func checksum(_ message: [UInt8], from: IPAddress, to: IPAddress) -> [UInt8] {
        var checksumInput = ByteWriter(capacity: 96)
        checksumInput.writeBytes(from.bytes)
        checksumInput.writeBytes(to.bytes)
        checksumInput.writeInteger(UInt32(message.count))
        checksumInput.writeInteger(UInt32(icmpv6))
        checksumInput.writeBytes(message)
        let sum = InternetChecksum.compute(checksumInput.bytes)
        return [UInt8(sum >> 8), UInt8(sum & 0xFF)]
    }
}

/// A duplicate address detection probe (RFC 4862 §5.4.2).
public enum NeighbourSolicitation {
    /// Builds the frame to the address's solicited-node group; nil unless the address is IPv6.
    ///
    /// The source is the unspecified address (::), so an owner replies to all nodes. The nonce identifies the sender
    /// (RFC 7527 §4.1) and must be 6 bytes plus a multiple of 8.
    public static func frame(for address: IPAddress, from mac: MACAddress, nonce: [UInt8]) -> [UInt8]? {
        guard let group = NeighbourDiscovery.solicitedNodeGroup(of: address) else { return nil }
        var message = ByteWriter(capacity: 40)
        message.writeInteger(UInt32(NeighbourDiscovery.solicitation) << 24)
        message.writeInteger(UInt32(0))
        message.writeBytes(address.bytes)
        message.writeBytes([nonceOption, UInt8(truncatingIfNeeded: (nonce.count + 2) / 8)])
        message.writeBytes(nonce)
        let packet = NeighbourDiscovery.packet(message.bytes, from: NeighbourDiscovery.unspecified, to: group)
        return EthernetFrame.multicast(packet, to: group, from: mac)
    }

    static let nonceOption: UInt8 = 14
}

/// A host's claim to an IPv6 address, parsed from a neighbour solicitation or advertisement.
public struct NeighbourClaim: Hashable, Sendable {
    /// The claimed address.
    public let ip: IPAddress
    /// Whether this is a duplicate address detection probe, whose sender does not have the address yet.
    public let isProbe: Bool
    /// The probe's nonce; empty if there is none.
    public let nonce: [UInt8]
    /// The sender's MAC address from the link-layer address option, if present.
    public let mac: MACAddress?

    /// Parses an IPv6 packet without its Ethernet header.
    ///
    /// Accepts an advertisement, a probe, or a regular solicitation, which claims its source address. Throws `badValue`
    /// for anything else and for packets that are invalid under RFC 4861 §7.1.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        guard try reader.readInteger(UInt32.self) >> 28 == 6 else { throw .badValue }
        let length = Int(try reader.readInteger(UInt16.self))
        guard try reader.readInteger(UInt8.self) == NeighbourDiscovery.icmpv6,
            try reader.readInteger(UInt8.self) == NeighbourDiscovery.hopLimit
        else { throw .badValue }
        let source = try Self.readAddress(&reader)
        let destination = try Self.readAddress(&reader)
        let message = Array(try reader.readBytes(length))
        guard NeighbourDiscovery.checksum(message, from: source, to: destination) == [0, 0] else { throw .badValue }
        var body = ByteReader(message)
        let type: UInt8 = try body.readInteger()
        guard try body.readInteger(UInt8.self) == 0 else { throw .badValue }
        _ = try body.readBytes(6)
        let target = try Self.readAddress(&body)
        let options = try Self.readOptions(&body)
        nonce = options[NeighbourSolicitation.nonceOption] ?? []
        switch type {
        case NeighbourDiscovery.advertisement:
            (ip, isProbe, mac) = (target, false, options[2].flatMap(MACAddress.init(bytes:)))
        case NeighbourDiscovery.solicitation where source == NeighbourDiscovery.unspecified:
            (ip, isProbe, mac) = (target, true, nil)
        case NeighbourDiscovery.solicitation:
            (ip, isProbe, mac) = (source, false, options[1].flatMap(MACAddress.init(bytes:)))
        default: throw .badValue
        }
    }

    private static func readAddress(_ reader: inout ByteReader) throws(DecodeError) -> IPAddress {
        guard let address = IPAddress(bytes: Array(try reader.readBytes(16))) else { throw .badValue }
        return address
    }

    /// Reads the option values by type. Throws `badValue` for an option of length zero (RFC 4861 §4.6).
    private static func readOptions(_ reader: inout ByteReader) throws(DecodeError) -> [UInt8: [UInt8]] {
        var remaining = reader.readRemainingBytes()
        var options: [UInt8: [UInt8]] = [:]
        while let type = remaining.first {
            guard let units = remaining.dropFirst().first, units > 0, remaining.count >= Int(units) * 8 else {
                throw .badValue
            }
            options[type] = Array(remaining.prefix(Int(units) * 8).dropFirst(2))
            remaining = remaining.dropFirst(Int(units) * 8)
        }
        return options
    }
}
