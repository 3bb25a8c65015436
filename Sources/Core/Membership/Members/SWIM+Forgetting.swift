public import Wire

/// Removal of members that will not come back, because they were replaced or an operator said so.
///
/// Forgetting a member creates a tombstone record. It spreads by gossip, supersedes the member's death, and is
/// superseded by any newer record from the member itself. Older versions read it as a graceful leave.
extension SWIM {
    /// Removes a member that is dead or has left, or a known peer not seen in this run, and gossips the removal.
    /// - Returns: nil if the node is unknown, present or already forgotten, or if this node is leaving.
    public mutating func forget(_ node: NodeID, at now: Instant) -> [Action]? {
        guard !isLeaving, let record = peerTable[node]?.record ?? placeholderRecord(node), !record.state.isPresent,
            !record.isForgotten
        else { return nil }
        var actions: [Action] = []
        compensateForStall(at: now, into: &actions)
        forget(record, at: now, into: &actions)
        storePeers(at: now, into: &actions)
        return actions
    }

    /// Drops all peers, because this node moves to another cluster without them. There are no tombstones: the new
    /// cluster must not learn of these peers, and some may be its members already.
    public mutating func removeAllPeers(at now: Instant) -> [Action] {
        let actions = peerTable.peers.filter { !$0.isForgotten }.map { peer -> Action in
            var member = peer.member
            member.state = .left
            return .changed(member, before: peer.state)
        }
        for node in peerTable.peers.map(\.node) + unseenPeers.map(\.id) {
            gossipQueue.remove(node)
            helloSchedule.cancel(.peer(node))
        }
        (peerTable, probeList, pathMonitor) = (PeerTable(), ProbeList(), PathMonitor())
        (probes, relays, mtuProbe, links) = ([], [], nil, [:])
        knownPeerCache.removeAll()
        schedulePeerStore(hasSetChanged: true, at: now)
        return actions
    }

    private mutating func forget(_ record: MemberRecord, at now: Instant, into actions: inout [Action]) {
        var record = record
        record.state = .left
        record.info.isForgotten = true
        apply(record, isFirstHand: false, at: now, into: &actions)
    }

    /// A placeholder record for a peer known only from disk. It has incarnation zero, so any real record supersedes it.
    private func placeholderRecord(_ node: NodeID) -> MemberRecord? {
        unseenPeers.first { $0.id == node }.map {
            Self.makeLeftRecord(of: $0, Incarnation(bootCounter: 0, salt: 0, counter: 0))
        }
    }

    private static func makeLeftRecord(of peer: KnownPeer, _ incarnation: Incarnation) -> MemberRecord {
        MemberRecord(
            session: Session(node: peer.id, bootCounter: incarnation.bootCounter, salt: incarnation.salt),
            counter: incarnation.counter, state: .left, address: peer.lastAddress, info: MemberInfo(name: peer.name))
    }

    /// Restores the tombstones of earlier runs, because a node that was offline may still list those peers.
    mutating func restoreTombstones(_ known: [KnownPeer], at now: Instant) {
        for peer in known where peer.id != session.node && peerTable.peers.count < configuration.maxMembers - 1 {
            guard let incarnation = peer.forgottenIncarnation else { continue }
            var record = Self.makeLeftRecord(of: peer, incarnation)
            record.info.isForgotten = true
            peerTable.set(Peer(record: record, since: now))
        }
    }

    /// Forgets dead or departed members of this name that have been replaced, as when a machine gets a new SD card.
    ///
    /// A member counts as replaced if all other nodes of that name first appeared after it went down. A name that
    /// several nodes had at the same time, such as a default name, proves nothing.
    mutating func forgetReplaced(named name: String, at now: Instant, into actions: inout [Action]) {
        guard !name.isEmpty, name != localRecord.info.name else { return }
        // The card was replaced while this node was off.
        let stored = knownPeerCache.known.filter { $0.name == name && $0.forgottenIncarnation == nil }
        if stored.count == 1, let unseen = placeholderRecord(stored[0].id),
            peerTable.peers.contains(where: { $0.record.info.name == name && $0.state.isPresent })
        {
            forget(unseen, at: now, into: &actions)
        }
        let departed = peerTable.peers.filter { $0.record.info.name == name && !$0.state.isPresent && !$0.isForgotten }
        for peer in departed.sorted(by: { ($0.downSince ?? now, $0.node) < ($1.downSince ?? now, $1.node) }) {
            let others = peerTable.peers.filter {
                $0.record.info.name == name && $0.node != peer.node && !$0.isForgotten
            }
            guard !others.isEmpty, others.allSatisfy({ isReplacement($0, peer) }) else { continue }
            forget(peer.record, at: now, into: &actions)
        }
    }

    /// Whether `successor` first appeared after `departed` went down. A node that starts late learns of both in
    /// arbitrary order, hence the grace period.
    private func isReplacement(_ successor: Peer, _ departed: Peer) -> Bool {
        guard let firstSeenAt = successor.firstSeenAt, let downSince = departed.downSince else { return false }
        return (departed.wasPresent ? downSince : downSince.advanced(by: configuration.replacementGracePeriod))
            < firstSeenAt
    }
}
