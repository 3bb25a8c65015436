public import Wire

/// What a node tells the others of its part in answering for the floating addresses.
public struct ShareAnnouncement: Hashable, Sendable {
    /// Whether it takes packets to the addresses while another node holds them, so that connections to them can end there.
    public var isSharing: Bool
    /// Whether it is still answering visitors.
    public var isBusy = false
    /// Whether it passes new connections on to others while it holds an address.
    public var distributesConnections = true
    /// Which addresses and ports it answers at, as ``hashEndpoints(of:ports:)`` sums them up.
    public var endpointHash: UInt32 = 0
    /// How many new connections it takes beside the others: 0 for none, else 1 to 100.
    public var weight: UInt8
    /// Where packets for it go.
    public var address: ShareAddress
    /// The services that it has, each by its port at the floating addresses.
    public var services: [UInt16]
    /// The other nodes that it passes packets on to, each by its ``mark(of:)``.
    public var knownPeers: Set<UInt32> = []

    /// What a node says.
    public init(isSharing: Bool, weight: UInt8, address: ShareAddress, services: [UInt16] = []) {
        (self.isSharing, self.weight, self.address, self.services) = (isSharing, weight, address, services)
    }

    /// The most that a weight can be.
    public static let maxWeight: UInt8 = 100
    /// The most services that there can be.
    public static let maxServices = 32

    /// What tells a node from others, in few bytes.
    public static func shortID(of node: NodeID) -> UInt32 { UInt32(truncatingIfNeeded: node.low) }

    /// The same number for nodes that answer at the same addresses and ports (FNV-1a).
    public static func hashEndpoints(of addresses: [IPAddress], ports: [UInt16]) -> UInt32 {
        let parts = addresses.map(\.bytes) + ports.map { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        return parts.reduce(0) { $0 &+ $1.reduce(UInt32(0x811C_9DC5)) { ($0 ^ UInt32($1)) &* 0x0100_0193 } }
    }

    /// The message that says it.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 24)
        writer.writeInteger(UInt8((isSharing ? 1 : 0) | (isBusy ? 2 : 0) | (distributesConnections ? 4 : 0)))
        writer.writeInteger(weight)
        writer.writeBytes(address.ipv4?.bytes ?? [UInt8](repeating: 0, count: 4))
        writer.writeBytes(address.ipv6?.bytes ?? [UInt8](repeating: 0, count: 16))
        writer.writeInteger(UInt8(min(services.count, Self.maxServices)))
        for port in services.prefix(Self.maxServices) { writer.writeInteger(port) }
        writer.writeInteger(UInt8(min(knownPeers.count, SharePlan.maxMembers)))
        for peerID in knownPeers.sorted().prefix(SharePlan.maxMembers) { writer.writeInteger(peerID) }
        writer.writeInteger(endpointHash)
        return writer.bytes
    }

    /// Reads a message. What a later version adds at its end is passed over.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> ShareAnnouncement {
        var reader = ByteReader(bytes)
        let flags = try reader.readInteger(UInt8.self)
        let weight = try reader.readInteger(UInt8.self)
        guard weight <= maxWeight else { throw .badValue }
        let ipv4 = IPAddress(bytes: Array(try reader.readBytes(4)))
        let ipv6 = IPAddress(bytes: Array(try reader.readBytes(16)))
        var services: [UInt16] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) { services.append(try reader.readInteger()) }
        guard services.count <= maxServices else { throw .badValue }
        var announcement = ShareAnnouncement(
            isSharing: flags & 1 != 0, weight: weight, address: ShareAddress(ipv4: ipv4, ipv6: ipv6), services: services
        )
        (announcement.isBusy, announcement.distributesConnections) = (flags & 2 != 0, flags & 4 != 0)
        for _ in 0..<(try reader.readInteger(UInt8.self)) { announcement.knownPeers.insert(try reader.readInteger()) }
        announcement.endpointHash = try reader.readInteger()
        return announcement
    }
}

/// Where on the floating addresses' own network a node gets packets that others pass on to it.
public struct ShareAddress: Hashable, Sendable {
    /// Its IPv4 address; nil if it has none.
    public let ipv4: IPAddress?
    /// Its link-local IPv6 address; nil if it has none.
    public let ipv6: IPAddress?

    /// The place with these addresses. What can't be one, as 0.0.0.0 or a public IPv6 address, counts as none.
    public init(ipv4: IPAddress?, ipv6: IPAddress?) {
        let isHost = if case .v4(let number)? = ipv4 { number >> 24 != 0 && number >> 28 < 14 } else { false }
        self.ipv4 = isHost ? ipv4 : nil
        self.ipv6 = ipv6?.isLinkLocal == true ? ipv6 : nil
    }
}
