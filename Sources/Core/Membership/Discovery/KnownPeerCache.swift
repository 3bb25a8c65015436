import Wire

/// An in-memory copy of the known peers on disk, and the deadline for writing them back.
struct KnownPeerCache: Sendable {
    /// The peers loaded at startup or last stored. `PeerTable` has newer data for those seen in this run.
    private(set) var known: [KnownPeer]
    /// The list that is on disk, to skip writes that would change nothing.
    private var stored: [KnownPeer]
    private var lastStoredAt: Instant?
    /// When the next write is due; nil while nothing has changed.
    private(set) var deadline: Instant?

    /// Keeps the first `limit` distinct peers, sorted by ID.
    init(_ peers: [KnownPeer], except localNode: NodeID, limit: Int) {
        var unique: [NodeID: KnownPeer] = [:]
        for peer in peers where peer.id != localNode && unique[peer.id] == nil && unique.count < limit {
            unique[peer.id] = peer
        }
        known = unique.values.sorted { $0.id < $1.id }
        stored = known
    }

    subscript(node: NodeID) -> KnownPeer? { known.first { $0.id == node } }

    /// Drops the peers from memory. The next write drops them from the disk.
    mutating func removeAll() { known = [] }

    /// Schedules a write after `delay`, but no earlier than `minInterval` after the previous write. A write that is
    /// due sooner keeps its deadline.
    mutating func scheduleStore(at now: Instant, delay: Duration, minInterval: Duration) {
        let earliest = now.advanced(by: delay)
        let due = max(earliest, lastStoredAt?.advanced(by: minInterval) ?? earliest)
        deadline = min(due, deadline ?? due)
    }

    /// Clears the deadline and returns the list to write; nil if it equals the list last written.
    mutating func takeListToStore(_ peerTable: PeerTable, limit: Int, at now: Instant) -> [KnownPeer]? {
        deadline = nil
        let list = merged(with: peerTable, limit: limit)
        guard list != stored else { return nil }
        known = list
        stored = list
        lastStoredAt = now
        return list
    }

    /// Lists the table's peers, then fills up to `limit` with known peers that have not been seen in this run.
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
