internal import Wire

/// What a member tells the others when it gives an address up: its kind, the address, the stranger's MAC address.
struct StrangerReport: Hashable, Sendable {
    let ip: IPAddress
    /// For people.
    let owner: String

    /// A MAC address in letters.
    private static let longestOwner = 17

    init(ip: IPAddress, owner: String) {
        self.ip = ip
        self.owner = String(owner.prefix(Self.longestOwner))
    }

    init(decoding payload: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(payload.dropFirst())
        let length: UInt8 = try reader.integer()
        guard let ip = IPAddress(bytes: Array(try reader.bytes(Int(length)))) else { throw .badValue }
        let owner = try reader.string()
        // It will stand in logs and on pages.
        guard owner.utf8.count <= Self.longestOwner,
            owner.utf8.allSatisfy({ (48...58).contains($0) || (97...102).contains($0) })
        else { throw .badValue }
        (self.ip, self.owner) = (ip, owner)
    }

    var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.integer(MessageKind.stranger)
        writer.integer(UInt8(ip.bytes.count))
        writer.append(ip.bytes)
        writer.string(owner)
        return writer.bytes
    }
}
