import Wire

/// The peers as they are on disk, and when they have to be written again.
struct KnownPeerCache: Sendable {
    /// Read at start; those that have become members since are found in the roster.
    private(set) var known: [KnownPeer]
    private var stored: [KnownPeer]
    private var lastStoredAt: Instant?
    /// When to store; nil while nothing has changed.
    private(set) var deadline: Instant?

    /// Takes the first `limit` different peers, ordered by ID.
    init(_ peers: [KnownPeer], except localNode: NodeID, limit: Int) {
        var unique: [NodeID: KnownPeer] = [:]
        for peer in peers where peer.id != localNode && unique[peer.id] == nil && unique.count < limit {
            unique[peer.id] = peer
        }
        known = unique.values.sorted { $0.id < $1.id }
        stored = known
    }

    subscript(node: NodeID) -> KnownPeer? { known.first { $0.id == node } }

    /// Something that is kept may have changed: stores soon, but not sooner after the last time than `spacing`.
    mutating func scheduleStore(at now: Instant, delay: Duration, minInterval: Duration) {
        guard deadline == nil else { return }
        let soon = now.advanced(by: delay)
        deadline = max(soon, lastStoredAt?.advanced(by: minInterval) ?? soon)
    }

    /// What to write, if it differs from what was written last.
    mutating func takeListToStore(_ peerTable: PeerTable, limit: Int, at now: Instant) -> [KnownPeer]? {
        deadline = nil
        let list = merged(with: peerTable, limit: limit)
        guard list != stored else { return nil }
        known = list
        stored = list
        lastStoredAt = now
        return list
    }

    /// Members first: if there are too many, peers that have not been seen in this run are forgotten.
    private func merged(with peerTable: PeerTable, limit: Int) -> [KnownPeer] {
        var list = peerTable.peers.compactMap { peer in
            peer.record.address.map { address in
                KnownPeer(
                    id: peer.node, lastAddress: address, name: peer.record.info.wireName,
                    forgottenIncarnation: peer.isForgotten ? peer.record.incarnation : nil)
            }
        }
        list += known.filter { peerTable[$0.id] == nil }.prefix(max(0, limit - list.count))
        return list.sorted { $0.id < $1.id }
    }
}
