public import Wire

/// Members that will not come back: their places were taken, or a person has said so.
///
/// To forget a member is a statement about it like any other: it goes to everybody by gossip, supersedes that the member is
/// dead, and is superseded by any later word of the member itself. Earlier versions take it for the member's farewell.
extension SWIM {
    /// Counts a member that is gone, or a peer of an earlier run that has not been heard of since, as one no more; here, and
    /// by and by everywhere.
    /// - Returns: nil if there is no such member, or it is there.
    public mutating func forget(_ node: NodeID, at now: Instant) -> [Action]? {
        guard !isLeaving, let record = peerTable[node]?.record ?? placeholderRecord(node), !record.state.isPresent,
            !record.isForgotten
        else { return nil }
        var actions: [Action] = []
        compensateForStall(at: now, into: &actions)
        forget(record, at: now, into: &actions)
        return actions
    }

    private mutating func forget(_ record: MemberRecord, at now: Instant, into actions: inout [Action]) {
        var record = record
        record.state = .left
        record.info.isForgotten = true
        apply(record, isFirstHand: false, at: now, into: &actions)
    }

    /// What can be said of a peer of which nothing but its name and address is known: less than anybody knows who has heard
    /// it.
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

    /// Those that an earlier run has forgotten stay so: somebody who was away meanwhile may still list them.
    mutating func restoreTombstones(_ known: [KnownPeer], at now: Instant) {
        for peer in known where peer.id != session.node && peerTable.peers.count < configuration.maxMembers - 1 {
            guard let incarnation = peer.forgottenIncarnation else { continue }
            var record = Self.makeLeftRecord(of: peer, incarnation)
            record.info.isForgotten = true
            peerTable.set(Peer(record: record, since: now))
        }
    }

    /// Forgets the members of this name that are gone and whose places were taken: everybody else who has the name was
    /// first met after their end, as a machine is that was given a new card. A name that others had beside them, as a
    /// default name is, says nothing.
    mutating func forgetReplaced(named name: String, at now: Instant, into actions: inout [Action]) {
        guard !name.isEmpty, name != localRecord.info.name else { return }
        let gone = peerTable.peers.filter { $0.record.info.name == name && !$0.state.isPresent && !$0.isForgotten }
        for peer in gone.sorted(by: { ($0.downSince ?? now, $0.node) < ($1.downSince ?? now, $1.node) }) {
            let others = peerTable.peers.filter {
                $0.record.info.name == name && $0.node != peer.node && !$0.isForgotten
            }
            guard !others.isEmpty, others.allSatisfy({ isReplacement($0, peer) }) else { continue }
            forget(peer.record, at: now, into: &actions)
        }
    }

    /// Whether one was first met after the other's end. A node that started later hears of both in
    /// its first moments, in any order.
    private func isReplacement(_ successor: Peer, _ departed: Peer) -> Bool {
        guard let firstSeenAt = successor.firstSeenAt, let downSince = departed.downSince else { return false }
        return (departed.wasPresent ? downSince : downSince.advanced(by: configuration.replacementGracePeriod))
            < firstSeenAt
    }
}
