internal import Wire

/// What a member tells the others when it gives an address up: its kind, the address, the stranger's MAC address.
struct AddressConflictReport: Hashable, Sendable {
    let ip: IPAddress
    /// For people.
    let macAddress: String

    /// A MAC address in letters.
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
        // It will stand in logs and on pages.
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
