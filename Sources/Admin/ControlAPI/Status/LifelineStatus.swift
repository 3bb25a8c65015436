/// A node's lifelines: idle connections whose closing reveals that a process has died.
public struct LifelineStatus: Codable, Hashable, Sendable {
    /// The remote node of one or more lifelines.
    public struct Peer: Codable, Hashable, Sendable {
        /// The node ID; nil if only the address is known.
        public var id: String?
        /// The node name; nil if no known member has the address.
        public var name: String?
        /// The address, without the port.
        public var address: String
        /// `held` (connected), `calling` (connecting) or `waiting` (for the next attempt).
        public var state: String
        /// The number of connections.
        public var count: Int

        /// Creates an entry for a peer.
        public init(id: String? = nil, name: String? = nil, address: String, state: String, count: Int) {
            self.id = id
            self.name = name
            self.address = address
            self.state = state
            self.count = count
        }
    }

    /// Whether this node accepts lifelines.
    public var isListening: Bool
    /// The inbound lifelines, by address.
    public var inbound: [Peer]
    /// The outbound lifelines, including those not yet connected.
    public var outbound: [Peer]
    /// The number of connections rejected because no slot was free or because they sent data.
    public var rejectedCount: UInt64

    /// Creates a lifeline status.
    public init(isListening: Bool, inbound: [Peer], outbound: [Peer], rejectedCount: UInt64) {
        self.isListening = isListening
        self.inbound = inbound
        self.outbound = outbound
        self.rejectedCount = rejectedCount
    }

    enum CodingKeys: String, CodingKey {
        case isListening = "listening"
        case inbound = "held_by_others"
        case outbound = "to_others"
        case rejectedCount = "turned_away"
    }
}
