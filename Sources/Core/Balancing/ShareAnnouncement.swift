public import Wire

/// What a node broadcasts about its role in load sharing, where the node that holds a floating address forwards some
/// connections to other nodes. See ``SharePlan``.
public struct ShareAnnouncement: Hashable, Sendable {
    /// Whether the node accepts packets for the floating addresses while another node holds them.
    public var isSharing: Bool
    /// Whether the node is still serving clients.
    public var isBusy = false
    /// Whether the node distributes new connections to other nodes while it holds an address.
    public var distributesConnections = true
    /// Whether the node has stopped distributing connections, but still has some that others must forward to it.
    public var needsForwarding = false
    /// Whether the node answers each advertisement with this announcement. Earlier versions answer only some.
    public var acknowledgesAdvertisements = false
    /// The hash of the addresses and ports that the node serves, from ``hashEndpoints(of:ports:)``.
    public var endpointHash: UInt32 = 0
    /// The node's relative share of new connections: 0 for none, otherwise 1 to 100.
    public var weight: UInt8
    /// Where other nodes forward packets for this node.
    public var address: ShareAddress
    /// The ports, at the floating addresses, of the services other than the web server that the node runs.
    public var services: [UInt16]
    /// The other nodes that this node forwards packets to, identified by ``shortID(of:)``.
    public var knownPeers: Set<UInt32> = []
    /// From a holder: the nodes whose kernel has stopped answering. All nodes take them out of the ring.
    public var lostPeers: Set<UInt32> = []
    /// From a holder: the nodes whose daemon is silent while their kernel answers. All nodes keep them in the ring.
    public var hungPeers: Set<UInt32> = []

    /// Creates an announcement.
    public init(isSharing: Bool, weight: UInt8, address: ShareAddress, services: [UInt16] = []) {
        (self.isSharing, self.weight, self.address, self.services) = (isSharing, weight, address, services)
    }

    /// The highest valid weight.
    public static let maxWeight: UInt8 = 100
    /// The maximum number of services in an announcement.
    public static let maxServices = 32

    /// A compact identifier of a node: the low 32 bits of its ID.
    public static func shortID(of node: NodeID) -> UInt32 { UInt32(truncatingIfNeeded: node.low) }

    /// An order-independent hash (FNV-1a) that is equal for nodes that serve the same addresses and ports.
    public static func hashEndpoints(of addresses: [IPAddress], ports: [UInt16]) -> UInt32 {
        let parts = addresses.map(\.bytes) + ports.map { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        return parts.reduce(0) { $0 &+ FNV1a.hash32($1) }
    }

    /// The announcement in its wire format.
    public var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 24)
        let flags = [isSharing, isBusy, distributesConnections, needsForwarding, acknowledgesAdvertisements]
        writer.writeInteger(flags.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) })
        writer.writeInteger(weight)
        writer.writeBytes(address.ipv4?.bytes ?? [UInt8](repeating: 0, count: 4))
        writer.writeBytes(address.ipv6?.bytes ?? [UInt8](repeating: 0, count: 16))
        writer.writeInteger(UInt8(min(services.count, Self.maxServices)))
        for port in services.prefix(Self.maxServices) { writer.writeInteger(port) }
        Self.write(knownPeers, to: &writer)
        writer.writeInteger(endpointHash)
        Self.write(lostPeers, to: &writer)
        Self.write(hungPeers, to: &writer)
        return writer.bytes
    }

    private static func write(_ peers: Set<UInt32>, to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(min(peers.count, SharePlan.maxMembers)))
        for peerID in peers.sorted().prefix(SharePlan.maxMembers) { writer.writeInteger(peerID) }
    }

    private static func readPeers(from reader: inout ByteReader) throws(DecodeError) -> Set<UInt32> {
        var peers: Set<UInt32> = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) { peers.insert(try reader.readInteger()) }
        return peers
    }

    /// Decodes a message, ignoring trailing bytes that a newer version may add.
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
        (announcement.needsForwarding, announcement.acknowledgesAdvertisements) = (flags & 8 != 0, flags & 16 != 0)
        announcement.knownPeers = try readPeers(from: &reader)
        announcement.endpointHash = try reader.readInteger()
        // Earlier versions end here.
        guard reader.readableBytes > 0 else { return announcement }
        announcement.lostPeers = try readPeers(from: &reader)
        announcement.hungPeers = try readPeers(from: &reader)
        return announcement
    }
}

/// A node's own addresses on the floating addresses' network, where it receives forwarded packets.
public struct ShareAddress: Hashable, Sendable {
    /// The node's IPv4 address; nil if it has none.
    public let ipv4: IPAddress?
    /// The node's link-local IPv6 address; nil if it has none.
    public let ipv6: IPAddress?

    /// Creates the address pair. Unusable addresses, such as 0.0.0.0 or a public IPv6 address, become nil.
    public init(ipv4: IPAddress?, ipv6: IPAddress?) {
        let isHost = if case .v4(let number)? = ipv4 { number >> 24 != 0 && number >> 28 < 14 } else { false }
        self.ipv4 = isHost ? ipv4 : nil
        self.ipv6 = ipv6?.isLinkLocal == true ? ipv6 : nil
    }
}
