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
        guard !isLeaving, let record = roster[node]?.record ?? recordOfUnseen(node), !record.state.isPresent,
            !record.isForgotten
        else { return nil }
        var actions: [Action] = []
        noticePause(at: now, into: &actions)
        forget(record, at: now, into: &actions)
        return actions
    }

    private mutating func forget(_ record: Record, at now: Instant, into actions: inout [Action]) {
        var record = record
        record.state = .left
        record.info.isForgotten = true
        adopt(record, firstHand: false, at: now, into: &actions)
    }

    /// What can be said of a peer of which nothing but its name and address is known: less than anybody knows who has heard
    /// it.
    private func recordOfUnseen(_ node: NodeID) -> Record? {
        unseenPeers.first { $0.id == node }.map { Self.record(of: $0, Incarnation(boot: 0, salt: 0, counter: 0)) }
    }

    private static func record(of peer: KnownPeer, _ incarnation: Incarnation) -> Record {
        Record(
            session: Session(node: peer.id, boot: incarnation.boot, salt: incarnation.salt),
            counter: incarnation.counter, state: .left, address: peer.lastAddress, info: MemberInfo(name: peer.name))
    }

    /// Those that an earlier run has forgotten stay so: somebody who was away meanwhile may still list them.
    mutating func recallForgotten(_ known: [KnownPeer], at now: Instant) {
        for peer in known where peer.id != session.node && roster.peers.count < configuration.memberLimit - 1 {
            guard let incarnation = peer.forgotten else { continue }
            var record = Self.record(of: peer, incarnation)
            record.info.isForgotten = true
            roster.set(Peer(record: record, since: now))
        }
    }

    /// Forgets the members of this name that are gone and whose places were taken: everybody else who has the name was
    /// first met after their end, as a machine is that was given a new card. A name that others had beside them, as a
    /// default name is, says nothing.
    mutating func forgetReplaced(named name: String, at now: Instant, into actions: inout [Action]) {
        guard !name.isEmpty, name != own.info.name else { return }
        let gone = roster.peers.filter { $0.record.info.name == name && !$0.state.isPresent && !$0.isForgotten }
        for peer in gone.sorted(by: { ($0.ended ?? now, $0.node) < ($1.ended ?? now, $1.node) }) {
            let others = roster.peers.filter {
                $0.record.info.name == name && $0.node != peer.node && !$0.isForgotten
            }
            guard !others.isEmpty, others.allSatisfy({ follows($0, peer) }) else { continue }
            forget(peer.record, at: now, into: &actions)
        }
    }

    /// Whether one was first met after the other's end. A node that started later hears of both in
    /// its first moments, in any order.
    private func follows(_ heir: Peer, _ gone: Peer) -> Bool {
        guard let met = heir.met, let end = gone.ended else { return false }
        return (gone.wasPresent ? end : end.advanced(by: configuration.hearsay)) < met
    }
}
