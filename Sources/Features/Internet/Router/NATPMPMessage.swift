internal import Wire

/// The requests and responses of NAT-PMP (RFC 6886).
enum NATPMPMessage {
    /// The gateway's UDP port.
    static let port: UInt16 = 5351

    /// A decoded response.
    enum Response: Hashable, Sendable {
        /// The gateway's external address.
        case address(IPAddress)
        /// A TCP mapping, whose external port may differ from the requested one.
        case mapping(PortMapping)
        /// A result code other than success (§3.5).
        case failure(code: UInt16)

        /// Decodes a response to an address request or a TCP mapping request.
        init(_ bytes: [UInt8]) throws(DecodeError) {
            var reader = ByteReader(bytes)
            let (version, opcode) = (try reader.readInteger(UInt8.self), try reader.readInteger(UInt8.self))
            let result = try reader.readInteger(UInt16.self)
            guard version == 0, opcode == 128 || opcode == 130 else { throw .badValue }
            guard result == 0 else {
                self = .failure(code: result)
                return
            }
            _ = try reader.readInteger(UInt32.self)  // the gateway's uptime
            if opcode == 128 {
                self = .address(.v4(try reader.readInteger()))
            } else {
                let internalPort = try reader.readInteger(UInt16.self)
                self = .mapping(PortMapping(externalPort: try reader.readInteger(), internalPort: internalPort))
                _ = try reader.readInteger(UInt32.self)  // the lifetime
            }
        }
    }

    /// The request for the external address (§3.2).
    static let addressRequest: [UInt8] = [0, 0]

    /// The request for a TCP mapping (§3.3). A lifetime of 0 deletes it (§3.4).
    static func request(_ mapping: PortMapping, lifetimeSeconds: UInt32) -> [UInt8] {
        var writer = ByteWriter()
        writer.writeBytes([0, 2, 0, 0])
        writer.writeInteger(mapping.internalPort)
        writer.writeInteger(lifetimeSeconds == 0 ? 0 : mapping.externalPort)
        writer.writeInteger(lifetimeSeconds)
        return writer.bytes
    }
}
