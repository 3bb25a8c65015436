import Wire

extension SWIM {
    /// With at most this many peers, a node that learns of a suspicion probes the suspect at once, which confirms or
    /// refutes it within one probe. In larger clusters, the regular probes reach the suspect soon enough.
    private static var maxPeersForImmediateProbe: Int { 8 }

    /// Marks a member as suspect, or confirms an existing suspicion, after our own probe of it failed.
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
        suspected.suspicion?.nextPingAt = now.advanced(by: configuration.suspectPingInterval)
        peerTable.set(suspected)
    }

    /// Probes a member that other nodes suspect, if the cluster is small.
    mutating func probeSuspect(_ peer: Peer, at now: Instant, into actions: inout [Action]) {
        guard peer.suspicion?.suspectedBy.contains(session.node) == false else { return }
        guard peerTable.aliveCount + peerTable.suspectCount <= Self.maxPeersForImmediateProbe else { return }
        probe(peer.node, at: now, into: &actions)
    }

    /// When the suspect will be declared dead. The deadline moves with each confirmation, and with the number of
    /// members that could still confirm.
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

    /// The timeouts indexed by confirmation count, up to the expected number. Computed once per scan, because a
    /// partition can cause hundreds of suspicions at once.
    private var suspicionTimeouts: [Duration] {
        (0...configuration.expectedConfirmations).map(suspicionTimeout)
    }

    /// Declares suspects dead whose timeout has expired, and keeps notifying the others (Lifeguard's buddy system).
    mutating func advanceSuspicions(at now: Instant, into actions: inout [Action]) {
        guard peerTable.suspectCount > 0 else { return }
        for peer in peerTable.peers {
            guard let suspicion = peer.suspicion else { continue }
            if deadline(of: suspicion) <= now {
                declareDead(peer, at: now, into: &actions)
            } else if let pingAt = suspicion.nextPingAt, pingAt <= now {
                notifySuspect(peer, at: now, into: &actions)
            }
        }
    }

    private mutating func declareDead(_ peer: Peer, at now: Instant, into actions: inout [Action]) {
        var record = peer.record
        record.state = .dead
        apply(record, isFirstHand: false, at: now, into: &actions)
        // The failed probes were the member's fault, not ours.
        healthMultiplier.decrement()
    }

    private mutating func notifySuspect(_ peer: Peer, at now: Instant, into actions: inout [Action]) {
        var updated = peer
        updated.suspicion?.nextPingAt = now.advanced(by: configuration.suspectPingInterval)
        peerTable.set(updated)
        send(.ping(sequence: 0, target: peer.node), to: peer, into: &actions)
    }

    /// The earliest suspicion timeout or suspect ping; nil if there are no suspects.
    var suspicionDeadline: Instant? {
        guard peerTable.suspectCount > 0 else { return nil }
        let timeouts = suspicionTimeouts
        var earliest: Instant?
        for peer in peerTable.peers {
            guard let suspicion = peer.suspicion else { continue }
            let end = suspicion.start.advanced(by: timeouts[min(suspicion.confirmations, timeouts.count - 1)])
            let next = min(end, suspicion.nextPingAt ?? end)
            earliest = earliest.map { min($0, next) } ?? next
        }
        return earliest
    }
}
