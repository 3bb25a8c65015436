public import Wire

/// One node's view of which node serves which connection at the floating addresses.
///
/// All packets arrive at the holder of an address. The client's address, alone or with its port, hashes to one of
/// ``slotCount`` slots, and each slot has an owner. The holder forwards packets to the owner, which replies to the
/// client directly (direct server return).
///
/// Owners change when nodes join, leave or drain, but existing connections don't move. A node that gets a packet of an
/// unknown connection therefore forwards it to the next node in the ring, until one has the connection. After a full
/// round the packet is back at the owner, which resets the connection. The TTL counts the hops, so nodes that disagree
/// about the owners can't create a loop.
///
/// The scheme is stateless, so any node can take over the address and forward in the same way.
public struct SharePlan: Hashable, Sendable {
    /// A node that takes part in load sharing.
    public struct Member: Hashable, Sendable {
        /// The member's node ID.
        public let node: NodeID
        /// The member's relative share of new connections; 0 for none.
        public let weight: UInt8
        /// Where packets for the member are forwarded.
        public let address: ShareAddress
        /// The ports, at the floating addresses, of the services other than the web server that the member runs.
        public let services: [UInt16]
        /// Whether the member's daemon has just died. It stays in the plan for the services that only it has, which may
        /// still be running.
        public var isDaemonDown = false
        /// Whether the member's daemon checks its services. If not, it gets new connections only to those that no other
        /// member has.
        public var checksServices = true

        /// Creates a member with the given weight.
        public init(node: NodeID, weight: UInt8, address: ShareAddress, services: [UInt16] = []) {
            (self.node, self.weight, self.address, self.services) = (node, weight, address, services)
        }
    }

    /// The local node, whose view this plan is.
    public let node: NodeID
    /// The members in ring order, including the local node.
    public let members: [Member]
    /// The former members with services whose machine has just been lost. Their clients are reset, not kept waiting.
    public var lostProviders: [Member] = []

    /// Creates the plan of `node`, which must be one of `members`.
    public init(of node: NodeID, members: [Member]) {
        self.node = node
        // The local node is always kept when the list is truncated: it may have to forward packets to the others.
        let others = members.filter { $0.node != node }.sorted { $0.node < $1.node }.prefix(Self.maxMembers - 1)
        self.members = (others + members.filter { $0.node == node }).sorted { $0.node < $1.node }
    }

    /// The number of hash slots. With three nodes, actual shares deviate from their targets by about 5 %.
    public static let slotCount = 1024
    /// The TTL (or hop limit) that marks a packet as already routed to its owner.
    ///
    /// Packets from clients arrive with a higher TTL: systems start at 64 or more, and few paths exceed thirty hops.
    public static let ownerTTL: UInt8 = 32
    /// The maximum ring size. Each hop uses one TTL value below ``ownerTTL``, and the lowest two values are reserved.
    static let maxMembers = 29

    /// The index of the local node in ``members``.
    public var localIndex: Int? { members.firstIndex { $0.node == node } }

    /// The TTL at which a packet has visited the whole ring.
    public var finalTTL: UInt8 { Self.ownerTTL - UInt8(ring.count) }

    /// The owner of each slot, as an index into ``members``.
    ///
    /// Each slot ranks the members by a hash of their IDs, and the best one that takes connections owns it (rendezvous
    /// hashing; Thaler and Ravishankar, 1998). When a member leaves, only its own slots change owner. If no member
    /// takes connections, the local node owns all slots.
    public func slotOwners() -> [Int] { slotOwners(by: members.map(\.weight), fallback: localIndex ?? 0) }

    /// The slot owners for a service, whose nodes get equal shares. One element if only one node gets new
    /// connections, and empty if none does.
    public func slotOwners(of service: UInt16) -> [Int] {
        let providers = providers(of: service)
        if providers.count < 2 { return providers }
        return slotOwners(by: members.indices.map { providers.contains($0) ? 1 : 0 }, fallback: providers[0])
    }

    /// The indices of the members that get new connections to the service on this port.
    public func providers(of service: UInt16) -> [Int] {
        let all = ring(of: service)
        let checked = all.filter { members[$0].checksServices }
        return checked.isEmpty ? all : checked
    }

    /// The forwarding ring for the service on this port: the indices of the members that run it.
    public func ring(of service: UInt16) -> [Int] {
        members.indices.filter { members[$0].services.contains(service) }
    }

    private func slotOwners(by weights: [UInt8], fallback: Int) -> [Int] {
        var best = [(score: UInt64, index: Int)](repeating: (0, fallback), count: Self.slotCount)
        for (index, member) in members.enumerated() {
            // Each unit of weight is one more chance at the best score.
            for chance in 0..<UInt64(weights[index]) {
                let seed = Self.splitMix64(member.node.high ^ Self.splitMix64(member.node.low &+ chance))
                for slot in best.indices {
                    let score = Self.splitMix64(seed &+ UInt64(slot) &* 0x9E37_79B9_7F4A_7C15)
                    if score > best[slot].score { best[slot] = (score, index) }
                }
            }
        }
        return best.map(\.index)
    }

    /// The forwarding ring for web connections: the indices of the members whose daemon is running.
    public var ring: [Int] { members.indices.filter { !members[$0].isDaemonDown } }

    /// Each member's fraction of new connections, in member order. The fractions sum to 1.
    public func shares() -> [Double] {
        let total = members.reduce(0) { $0 + Int($1.weight) }
        guard total > 0 else { return members.map { $0.node == node ? 1 : 0 } }
        return members.map { Double($0.weight) / Double(total) }
    }

    /// The last step of SplitMix64 (Steele, Lea and Flood, 2014).
    private static func splitMix64(_ value: UInt64) -> UInt64 {
        var value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }
}

extension SharePlan {
    /// The properties of a packet that determine its route.
    public struct Packet: Hashable, Sendable {
        /// The slot that the client's address and port hash to.
        public let slot: Int
        /// The packet's TTL.
        public var ttl: UInt8
        /// Whether the packet opens a connection (a SYN).
        public let opensConnection: Bool

        /// Creates a packet, by default with the TTL of one from a client.
        public init(slot: Int, ttl: UInt8 = 64, opensConnection: Bool) {
            (self.slot, self.ttl, self.opensConnection) = (slot, ttl, opensConnection)
        }
    }

    /// The state of a node's socket for a packet that has reached it.
    public enum SocketState: Sendable {
        /// The node has the packet's connection.
        case established
        /// The node listens on the port, but doesn't have the connection.
        case listening
        /// Nothing listens on the port.
        case closed
    }

    /// The member to forward a packet to; nil if it is delivered locally. The kernel rules built from this plan do the
    /// same, except that a stopping node may forward new connections.
    public func nextHop(_ packet: inout Packet, owners: [Int], socketState: SocketState) -> Member? {
        guard let localIndex, socketState != .established else { return nil }
        if packet.ttl > Self.ownerTTL {
            packet.ttl = Self.ownerTTL
            if owners[packet.slot] != localIndex { return members[owners[packet.slot]] }
        }
        if socketState == .listening, packet.opensConnection { return nil }
        let ring = ring
        guard packet.ttl > finalTTL, ring.count > 1, let position = ring.firstIndex(of: localIndex) else { return nil }
        packet.ttl -= 1
        return members[ring[(position + 1) % ring.count]]
    }
}
