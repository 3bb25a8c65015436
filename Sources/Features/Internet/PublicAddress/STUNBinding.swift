internal import Outside
internal import Wire

/// A STUN Binding transaction (RFC 8489), which tells a client its address as the server sees it.
struct STUNBinding: Hashable, Sendable {
    private static let magicCookie: UInt32 = 0x2112_A442
    private static let requestType: UInt16 = 0x0001
    private static let successType: UInt16 = 0x0101
    private static let xorMappedAddress: UInt16 = 0x0020

    /// The magic cookie and the transaction ID, which a response repeats.
    private let identifier: [UInt8]

    /// Creates a transaction with this 96-bit ID. It must be random, so that nobody off the path can answer.
    init(id: (UInt64, UInt32) = (.random(in: 0...UInt64.max), .random(in: 0...UInt32.max))) {
        var writer = ByteWriter()
        writer.writeInteger(Self.magicCookie)
        writer.writeInteger(id.0)
        writer.writeInteger(id.1)
        identifier = writer.bytes
    }

    /// The request, which has no attributes.
    var request: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(Self.requestType)
        writer.writeInteger(UInt16(0))
        writer.writeBytes(identifier)
        return writer.bytes
    }

    /// Reads XOR-MAPPED-ADDRESS from the success response to this transaction.
    func mappedAddress(in response: [UInt8]) throws(DecodeError) -> IPAddress {
        var reader = ByteReader(response)
        let (type, length) = (try reader.readInteger(UInt16.self), try reader.readInteger(UInt16.self))
        let echoed = try reader.readBytes(identifier.count)
        guard type == Self.successType, echoed.elementsEqual(identifier), reader.readableBytes == Int(length) else {
            throw .badValue
        }
        while true {
            let (kind, size) = (try reader.readInteger(UInt16.self), Int(try reader.readInteger(UInt16.self)))
            let value = try reader.readBytes(size)
            if kind == Self.xorMappedAddress { return try address(in: value) }
            _ = try reader.readBytes(-size & 3)
        }
    }

    private func address(in value: ArraySlice<UInt8>) throws(DecodeError) -> IPAddress {
        var reader = ByteReader(value)
        let family = try reader.readInteger(UInt16.self) & 0xFF
        _ = try reader.readInteger(UInt16.self)  // the port
        let masked = reader.readRemainingBytes()
        guard (family, masked.count) == (1, 4) || (family, masked.count) == (2, 16),
            let address = IPAddress(bytes: zip(masked, identifier).map { $0 ^ $1 })
        else { throw .badValue }
        return address
    }

    /// Asks an IPv4 server for this host's address; nil if it doesn't answer within two seconds.
    func send(to server: SocketAddress) async -> IPAddress? {
        await DatagramExchange(
            request: request, server: server, retransmissionInterval: .milliseconds(700), timeout: .seconds(2)
        ).run { try? mappedAddress(in: $0) }
    }
}
