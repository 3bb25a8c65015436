public import Wire

extension Advertisement {
    /// An advertisement decoded from a plain IP packet, with the checksum variant that its sender uses.
    public struct Received: Hashable, Sendable {
        /// The message.
        public let advertisement: Advertisement
        /// What the checksum covered. A sender that uses another variant than we do would discard our packets.
        public let coverage: IPv4ChecksumCoverage
    }

    /// Decodes the payload of an IP packet with protocol 112 and runs the checks of RFC 9568 §7.1.
    ///
    /// The caller checks whether the virtual router ID is configured. Bytes after the last address are ignored.
    ///
    /// Violations of sender rules that §7.1 does not check are accepted, because discarding them would make two nodes
    /// Active: an IPv6 source that is not link-local (§5.1.2.1; keepalived between unicast peers), and an IPv6 address
    /// list that does not start with a link-local address (§5.2.9; keepalived only warns, FRR does not check).
    /// - Throws: the first reason to discard the packet.
    public static func decode(
        _ payload: [UInt8], source: IPAddress, destination: IPAddress, hopLimit: UInt8
    ) throws(DiscardReason) -> Received {
        guard hopLimit == Self.hopLimit else { throw .hopLimit(hopLimit) }
        guard source.isIPv4 == destination.isIPv4 else { throw .mixedFamilies }
        guard isUnicastHost(source) else { throw .source(source) }
        let header = try Header(payload[...])
        let length = headerLength + header.addressCount * (source.isIPv4 ? 4 : 16)
        guard payload.count >= length else { throw .truncated }
        let message = payload.prefix(length)
        guard let coverage = coverage(of: message, source: source, destination: destination) else { throw .checksum }
        return Received(advertisement: try header.advertisement(isIPv4: source.isIPv4), coverage: coverage)
    }

    /// Decodes a message from a sealed datagram, whose authentication replaces the hop limit and checksum checks.
    ///
    /// The address family is inferred from the address count and the length.
    /// - Throws: the first reason to discard the message.
    public static func decode(sealed payload: ArraySlice<UInt8>) throws(DiscardReason) -> Advertisement {
        let header = try Header(payload)
        guard header.addressCount > 0 else { throw .noAddresses }
        let addressByteCount = payload.count - headerLength
        guard addressByteCount == header.addressCount * 4 || addressByteCount == header.addressCount * 16 else {
            throw addressByteCount < header.addressCount * 4 ? .truncated : .length(payload.count)
        }
        return try header.advertisement(isIPv4: addressByteCount == header.addressCount * 4)
    }

    /// Whether a host on a link can have this address: not unspecified, loopback, multicast or broadcast.
    private static func isUnicastHost(_ address: IPAddress) -> Bool {
        switch address {
        case .v4(let number): number >> 24 != 0 && number >> 24 != 127 && number >> 28 < 0xE
        case .v6(let high, let low): high >> 56 != 0xFF && (high != 0 || low > 1)
        }
    }

    /// The checksum variant under which the message's checksum is correct; nil if it is wrong under both.
    private static func coverage(
        of message: ArraySlice<UInt8>, source: IPAddress, destination: IPAddress
    ) -> IPv4ChecksumCoverage? {
        let pseudoHeader = Checksum.pseudoHeader(source: source, destination: destination, length: message.count)
        let field = UInt16(Checksum.storedValue(message))
        if Checksum.compute(message, pseudoHeader: pseudoHeader) == field { return .pseudoHeader }
        if source.isIPv4, Checksum.compute(message, pseudoHeader: []) == field { return .messageOnly }
        return nil
    }
}

/// The fixed eight-byte header of an advertisement, and a reader for the addresses after it.
private struct Header {
    let virtualRouterID: UInt8
    let priority: UInt8
    let addressCount: Int
    let interval: UInt16
    private var addressReader: ByteReader

    /// Reads the fixed fields. Version and type are checked first, because they define the layout of the rest.
    init(_ payload: ArraySlice<UInt8>) throws(DiscardReason) {
        var reader = ByteReader(payload)
        do {
            let versionAndType: UInt8 = try reader.readInteger()
            guard versionAndType >> 4 == Advertisement.version else { throw DiscardReason.version(versionAndType >> 4) }
            guard versionAndType & 0xF == Advertisement.type else { throw DiscardReason.type(versionAndType & 0xF) }
            virtualRouterID = try reader.readInteger()
            priority = try reader.readInteger()
            addressCount = Int(try reader.readInteger(UInt8.self))
            interval = try reader.readInteger(UInt16.self) & 0xFFF  // the upper four bits are reserved and ignored
            _ = try reader.readInteger(UInt16.self)
        } catch let reason as DiscardReason {
            throw reason
        } catch {
            throw .truncated
        }
        addressReader = reader
    }

    /// Reads the addresses and returns the complete advertisement.
    func advertisement(isIPv4: Bool) throws(DiscardReason) -> Advertisement {
        guard addressCount > 0 else { throw .noAddresses }
        guard interval > 0 else { throw .noInterval }
        var reader = addressReader
        var addresses: [IPAddress] = []
        for _ in 0..<addressCount {
            guard let bytes = try? reader.readBytes(isIPv4 ? 4 : 16), let address = IPAddress(bytes: Array(bytes))
            else {
                throw .truncated
            }
            addresses.append(address)
        }
        return Advertisement(
            virtualRouterID: virtualRouterID, priority: priority, interval: interval, addresses: addresses)
    }
}
