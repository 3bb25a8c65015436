import Wire

extension SWIM {
    /// Up to this many others, each that hears of a suspicion probes the suspect itself at once, so that it is
    /// confirmed or refuted in one probe's time; in larger clusters enough members come round to it by chance.
    private static var maxPeersForImmediateProbe: Int { 8 }

    /// Our own probe of a member failed.
    mutating func suspect(_ node: NodeID, at now: Instant, into actions: inout [Action]) {
        guard var peer = peerTable[node], peer.state.isPresent else { return }
        if peer.state == .alive {
            var record = peer.record
            record.state = .suspect
            record.suspectedBy = [session.node]
            apply(record, isFirstHand: false, at: now, into: &actions)
        } else if peer.suspicion?.add(session.node) == true {
            peer.record.suspectedBy = peer.suspicion?.suspectedBy ?? []
            peerTable.set(peer)
            enqueueGossip(node, at: now)
        }
        guard var suspected = peerTable[node] else { return }
        suspected.suspicion?.nextPing = now.advanced(by: configuration.suspectPingInterval)
        peerTable.set(suspected)
    }

    /// Looks for ourselves whether a member that others accuse is there.
    mutating func probeSuspect(_ peer: Peer, at now: Instant, into actions: inout [Action]) {
        guard peer.suspicion?.suspectedBy.contains(session.node) == false else { return }
        guard peerTable.aliveCount + peerTable.suspectCount <= Self.maxPeersForImmediateProbe else { return }
        probe(peer.node, at: now, into: &actions)
    }

    /// When a suspicion ends in death, as things stand: it moves with each confirmation, and with how many members
    /// are left that could give one.
    func deadline(of suspicion: Suspicion) -> Instant {
        suspicion.start.advanced(by: suspicionTimeout(confirmations: suspicion.confirmations))
    }

    private func suspicionTimeout(confirmations: Int) -> Duration {
        let minTimeout = SuspicionTimeout.minimum(
            configuration.minSuspicionTimeout, members: peerTable.aliveCount + peerTable.suspectCount + 1)
        return SuspicionTimeout.duration(
            confirmations: confirmations, expected: min(configuration.expectedConfirmations, peerTable.aliveCount),
            minTimeout: minTimeout,
            maxTimeout: minTimeout * configuration.maxSuspicionMultiplier)
    }

    /// The timeouts by how many confirmations there are, up to those that are expected; more change nothing. Of hundreds of
    /// suspicions at once, as after a split, each would work out the same few.
    private var suspicionTimeouts: [Duration] {
        (0...configuration.expectedConfirmations).map(suspicionTimeout)
    }

    /// Declares dead who has not refuted, and goes on telling the other suspects (Lifeguard's buddy system).
    mutating func advanceSuspicions(at now: Instant, into actions: inout [Action]) {
        guard peerTable.suspectCount > 0 else { return }
        for peer in peerTable.peers {
            guard let suspicion = peer.suspicion else { continue }
            if deadline(of: suspicion) <= now {
                declareDead(peer, at: now, into: &actions)
            } else if let ping = suspicion.nextPing, ping <= now {
                notifySuspect(peer, at: now, into: &actions)
            }
        }
    }

    private mutating func declareDead(_ peer: Peer, at now: Instant, into actions: inout [Action]) {
        var record = peer.record
        record.state = .dead
        apply(record, isFirstHand: false, at: now, into: &actions)
        // The failed probes were its fault, not ours.
        healthMultiplier.decrement()
    }

    private mutating func notifySuspect(_ peer: Peer, at now: Instant, into actions: inout [Action]) {
        var updated = peer
        updated.suspicion?.nextPing = now.advanced(by: configuration.suspectPingInterval)
        peerTable.set(updated)
        send(.ping(sequence: 0, target: peer.node), to: peer, into: &actions)
    }

    /// When the next suspicion has something to do.
    var suspicionDeadline: Instant? {
        guard peerTable.suspectCount > 0 else { return nil }
        let timeouts = suspicionTimeouts
        var earliest: Instant?
        for peer in peerTable.peers {
            guard let suspicion = peer.suspicion else { continue }
            let end = suspicion.start.advanced(by: timeouts[min(suspicion.confirmations, timeouts.count - 1)])
            let next = min(end, suspicion.nextPing ?? end)
            earliest = earliest.map { min($0, next) } ?? next
        }
        return earliest
    }
}
