public import Wire

/// Who answers whom at the floating addresses, as one node sees it.
///
/// The network leads all packets to the node that holds an address. Which node a connection belongs to follows from the client's
/// address alone, or from that and its port: they fall into one of ``slotCount`` slots, and each slot has an owner. The holder passes packets on to the owner, and the owner answers the client directly.
///
/// Owners change when nodes come, go or are taken out of service, and connections that began before don't move. So a node that
/// gets a packet of a connection it doesn't know passes it on to the next node of the ring, until one knows it. It has gone
/// round when it is back at the owner, which then answers that there is no such connection. A packet counts its hops itself,
/// in its TTL: nodes that disagree on who owns what can't send it in circles.
///
/// None of this is remembered anywhere, so any node can take the address over and goes on in the same way.
public struct SharePlan: Hashable, Sendable {
    /// A node that shares.
    public struct Member: Hashable, Sendable {
        /// The node.
        public let node: NodeID
        /// How many new connections it takes beside the others; 0 for none.
        public let weight: UInt8
        /// Where packets for it go.
        public let address: ShareAddress
        /// The services that it has, each by its port at the floating addresses.
        public let services: [UInt16]
        /// Whether its daemon is gone. Its services may still be there, and nobody else has them.
        public var isLost = false

        /// A node that takes so many.
        public init(node: NodeID, weight: UInt8, address: ShareAddress, services: [UInt16] = []) {
            (self.node, self.weight, self.address, self.services) = (node, weight, address, services)
        }
    }

    /// The node whose plan it is.
    public let node: NodeID
    /// The nodes of the ring, in its order, and this node among them.
    public let members: [Member]

    /// The plan of `node`, which is one of the members.
    public init(of node: NodeID, members: [Member]) {
        self.node = node
        // In any case with the node itself: it may have to lead others to theirs.
        let others = members.filter { $0.node != node }.sorted { $0.node < $1.node }.prefix(Self.maxMembers - 1)
        self.members = (others + members.filter { $0.node == node }).sorted { $0.node < $1.node }
    }

    /// Into how many parts connections are divided. With three nodes, shares differ by about 5 % from what they should be.
    public static let slotCount = 1024
    /// The TTL (or hop limit) of a packet that has found its owner. A client's packet has a higher one when it arrives: systems
    /// begin with 64 at least, and few ways are longer than thirty hops.
    public static let ownerTTL: UInt8 = 32
    /// So many hops fit below that, and leave out the lowest two, which have another meaning.
    static let maxMembers = 29

    /// The place of this node among the members.
    public var localIndex: Int? { members.firstIndex { $0.node == node } }

    /// The TTL at which a packet has been everywhere.
    public var finalTTL: UInt8 { Self.ownerTTL - UInt8(ring.count) }

    /// The place among the members of each slot's owner.
    ///
    /// For each slot the members stand in another order, which depends on nothing but their IDs, and the first one that takes
    /// connections owns it (rendezvous hashing; Thaler and Ravishankar, 1998). So when one goes, only its own slots get
    /// another owner. Where nobody takes connections, this node does.
    public func slotOwners() -> [Int] { slotOwners(by: members.map(\.weight), fallback: localIndex ?? 0) }

    /// The same for a service: the nodes that have it take equal parts. None if nobody has it.
    public func slotOwners(of service: UInt16) -> [Int] {
        let providers = ring(of: service)
        if providers.count < 2 { return providers }
        return slotOwners(by: members.indices.map { providers.contains($0) ? 1 : 0 }, fallback: providers[0])
    }

    /// The places of the nodes that have a service.
    public func ring(of service: UInt16) -> [Int] {
        members.indices.filter { members[$0].services.contains(service) }
    }

    private func slotOwners(by weights: [UInt8], fallback: Int) -> [Int] {
        var best = [(score: UInt64, index: Int)](repeating: (0, fallback), count: Self.slotCount)
        for (index, member) in members.enumerated() {
            // One of double weight has two chances to be the first.
            for chance in 0..<UInt64(weights[index]) {
                let seed = Self.mix(member.node.high ^ Self.mix(member.node.low &+ chance))
                for slot in best.indices {
                    let score = Self.mix(seed &+ UInt64(slot) &* 0x9E37_79B9_7F4A_7C15)
                    if score > best[slot].score { best[slot] = (score, index) }
                }
            }
        }
        return best.map(\.index)
    }

    /// The places of the nodes that web connections may be on.
    public var ring: [Int] { members.indices.filter { !members[$0].isLost } }

    /// Which share of the new connections each member gets, in their order; they add up to 1.
    public func shares() -> [Double] {
        let total = members.reduce(0) { $0 + Int($1.weight) }
        guard total > 0 else { return members.map { $0.node == node ? 1 : 0 } }
        return members.map { Double($0.weight) / Double(total) }
    }

    /// The last step of SplitMix64 (Steele, Lea and Flood, 2014).
    private static func mix(_ value: UInt64) -> UInt64 {
        var value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }
}

extension SharePlan {
    /// What a packet's way depends on.
    public struct Packet: Hashable, Sendable {
        /// The slot that the client's address and port fall into.
        public let slot: Int
        /// Its TTL.
        public var ttl: UInt8
        /// Whether it begins a connection.
        public let opensConnection: Bool

        /// A packet as it comes from a client.
        public init(slot: Int, ttl: UInt8 = 64, opensConnection: Bool) {
            (self.slot, self.ttl, self.opensConnection) = (slot, ttl, opensConnection)
        }
    }

    /// What a node knows that a packet has reached.
    public enum SocketState: Sendable {
        /// It has this connection.
        case established
        /// It answers at this port, and has no such connection.
        case listening
        /// Nothing answers at this port.
        case closed
    }

    /// Where a packet goes that has reached this node: to another one, or nil if it stays. The kernel does the same by the rules that
    /// are made of this plan.
    public func nextHop(_ packet: inout Packet, owners: [Int], socketState: SocketState) -> Member? {
        guard let own = localIndex else { return nil }
        if packet.ttl > Self.ownerTTL {
            packet.ttl = Self.ownerTTL
            if owners[packet.slot] != own { return members[owners[packet.slot]] }
        }
        switch socketState {
        case .established: return nil
        case .listening where packet.opensConnection: return nil
        case .listening, .closed: break
        }
        let ring = ring
        guard packet.ttl > finalTTL, ring.count > 1, let position = ring.firstIndex(of: own) else { return nil }
        packet.ttl -= 1
        return members[ring[(position + 1) % ring.count]]
    }
}
