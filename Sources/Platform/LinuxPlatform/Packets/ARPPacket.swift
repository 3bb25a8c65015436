public import Wire

/// An ARP packet for IPv4 over Ethernet (RFC 826), without the Ethernet header.
public struct ARPPacket: Hashable, Sendable {
    /// The ARP opcode.
    public enum Operation: UInt16, Sendable {
        /// Asks who has the target address.
        case request = 1
        /// States that the sender has the sender address.
        case reply = 2
    }

    /// The ARP opcode.
    public let operation: Operation
    /// The sender's Ethernet address.
    public let senderMAC: MACAddress
    /// The sender's IPv4 address; 0.0.0.0 in a probe.
    public let senderIP: UInt32
    /// The recipient of a reply; zero in a request.
    public let targetMAC: MACAddress
    /// The IPv4 address being resolved.
    public let targetIP: UInt32

    /// Creates an address conflict probe (RFC 5227 §2.1.1): a request with a sender address of 0.0.0.0.
    public static func probe(for ip: UInt32, from mac: MACAddress) -> ARPPacket {
        ARPPacket(operation: .request, senderMAC: mac, senderIP: 0, targetMAC: .zero, targetIP: ip)
    }

    /// Creates a gratuitous ARP packet that updates the caches on the link.
    ///
    /// `form` selects a request (RFC 5227 §3) or a reply (RFC 5944 §4.6). Some devices honour only replies.
    public static func announcement(of ip: UInt32, at mac: MACAddress, _ form: Operation) -> ARPPacket {
        let target = form == .request ? MACAddress.zero : mac
        return ARPPacket(operation: form, senderMAC: mac, senderIP: ip, targetMAC: target, targetIP: ip)
    }

    /// The 28-byte wire format.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 28)
        writer.writeInteger(ARPPacket.ethernetHardwareType)
        writer.writeInteger(EtherType.ipv4)
        writer.writeInteger(UInt8(6))
        writer.writeInteger(UInt8(4))
        writer.writeInteger(operation.rawValue)
        writer.writeBytes(senderMAC.bytes)
        writer.writeInteger(senderIP)
        writer.writeBytes(targetMAC.bytes)
        writer.writeInteger(targetIP)
        return writer.bytes
    }

    /// Parses a packet, ignoring trailing padding. Throws `badValue` for another hardware type, protocol or opcode.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        guard try reader.readInteger() == ARPPacket.ethernetHardwareType, try reader.readInteger() == EtherType.ipv4,
            try reader.readInteger(UInt8.self) == 6, try reader.readInteger(UInt8.self) == 4,
            let operation = Operation(rawValue: try reader.readInteger())
        else { throw .badValue }
        let sender = try ARPPacket.readAddressPair(&reader)
        let target = try ARPPacket.readAddressPair(&reader)
        self.init(
            operation: operation, senderMAC: sender.0, senderIP: sender.1, targetMAC: target.0, targetIP: target.1)
    }

    private static func readAddressPair(_ reader: inout ByteReader) throws(DecodeError) -> (MACAddress, UInt32) {
        guard let mac = MACAddress(bytes: Array(try reader.readBytes(6))) else { throw .badValue }
        return (mac, try reader.readInteger())
    }

    private init(
        operation: Operation, senderMAC: MACAddress, senderIP: UInt32, targetMAC: MACAddress, targetIP: UInt32
    ) {
        self.operation = operation
        self.senderMAC = senderMAC
        self.senderIP = senderIP
        self.targetMAC = targetMAC
        self.targetIP = targetIP
    }

    private static let ethernetHardwareType: UInt16 = 1
}
