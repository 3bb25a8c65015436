import Wire

/// The local view of one other node.
struct Peer: Sendable, Equatable {
    var record: MemberRecord
    /// When the peer entered its current state.
    var since: Instant
    /// When a datagram from the peer last arrived from `record.address`; nil if that address is known only from gossip.
    var lastReceivedAt: Instant?
    /// Non-nil exactly while the state is suspect.
    var suspicion: Suspicion?
    /// When this node first learned of the peer; nil if an earlier run already knew it.
    var firstSeenAt: Instant?
    /// When the peer stopped being alive; nil while it is alive.
    var downSince: Instant?
    /// Whether the peer has been alive or suspect at any time in this run.
    var wasPresent = false

    var node: NodeID { record.node }
    var state: Member.State { record.state }
    /// Whether the peer was removed from the cluster, and only its tombstone remains.
    var isForgotten: Bool { record.isForgotten }

    var member: Member {
        Member(
            session: record.session, address: record.address, state: record.state, incarnation: record.incarnation,
            info: record.info, since: since)
    }
}

/// All other nodes, sorted by node ID so that iteration is deterministic.
struct PeerTable: Sendable {
    private(set) var peers: [Peer] = []
    private(set) var aliveCount = 0
    private(set) var suspectCount = 0

    subscript(node: NodeID) -> Peer? {
        let index = insertionIndex(of: node)
        return index < peers.count && peers[index].node == node ? peers[index] : nil
    }

    /// Inserts the peer, or replaces its entry.
    mutating func set(_ peer: Peer) {
        let index = insertionIndex(of: peer.node)
        if index < peers.count, peers[index].node == peer.node {
            adjustCount(peers[index].state, by: -1)
            peers[index] = peer
        } else {
            peers.insert(peer, at: index)
        }
        adjustCount(peer.state, by: 1)
    }

    mutating func remove(_ node: NodeID) {
        let index = insertionIndex(of: node)
        guard index < peers.count, peers[index].node == node else { return }
        adjustCount(peers[index].state, by: -1)
        peers.remove(at: index)
    }

    /// The peer that has been dead or left for the longest time, which is the first to be evicted.
    var oldestDeparted: NodeID? {
        peers.filter { !$0.state.isPresent }.min { ($0.since, $0.node) < ($1.since, $1.node) }?.node
    }

    private mutating func adjustCount(_ state: Member.State, by change: Int) {
        if state == .alive { aliveCount += change }
        if state == .suspect { suspectCount += change }
    }

    private func insertionIndex(of node: NodeID) -> Int {
        var low = 0
        var high = peers.count
        while low < high {
            let middle = (low + high) / 2
            if peers[middle].node < node { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
