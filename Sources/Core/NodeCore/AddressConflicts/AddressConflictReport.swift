internal import Wire

/// The message that a holder sends when it gives up an address to a foreign host: kind, IP address, MAC address.
struct AddressConflictReport: Hashable, Sendable {
    let ip: IPAddress
    /// The foreign host's MAC address, for display.
    let macAddress: String

    /// The length of a MAC address as text.
    private static let maxMACAddressLength = 17

    init(ip: IPAddress, macAddress: String) {
        self.ip = ip
        self.macAddress = String(macAddress.prefix(Self.maxMACAddressLength))
    }

    init(decoding payload: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(payload.dropFirst())
        let length: UInt8 = try reader.readInteger()
        guard let ip = IPAddress(bytes: Array(try reader.readBytes(Int(length)))) else { throw .badValue }
        let macAddress = try reader.readString()
        // Allow only hexadecimal digits and colons, because the text appears in logs and on pages.
        guard macAddress.utf8.count <= Self.maxMACAddressLength,
            macAddress.utf8.allSatisfy({ (48...58).contains($0) || (97...102).contains($0) })
        else { throw .badValue }
        (self.ip, self.macAddress) = (ip, macAddress)
    }

    var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(MessageKind.addressConflict)
        writer.writeInteger(UInt8(ip.bytes.count))
        writer.writeBytes(ip.bytes)
        writer.writeString(macAddress)
        return writer.bytes
    }
}
