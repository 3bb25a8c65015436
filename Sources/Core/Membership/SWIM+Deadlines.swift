public import Wire

extension SWIM {
    /// When `deadlineReached` must be called next. May be in the past.
    public var nextDeadline: Instant {
        // A leaving node only keeps gossiping its departure.
        guard !isLeaving else { return gossipQueue.isEmpty ? .distantFuture : nextGossipAt }
        var earliest = min(nextSyncAt, mtuProbeDeadline)
        // With no targets and a health score of 0, no probe round is scheduled; the first new member starts one at
        // once.
        if probeList.count > 0 || healthMultiplier.score > 0 { earliest = min(earliest, nextProbeAt) }
        if !gossipQueue.isEmpty { earliest = min(earliest, nextGossipAt) }
        for probe in probes { earliest = min(earliest, probe.nextDeadline) }
        for relay in relays { earliest = min(earliest, relay.nextDeadline) }
        for deadline in [suspicionDeadline, helloSchedule.nextDeadline, knownPeerCache.deadline] {
            if let deadline { earliest = min(earliest, deadline) }
        }
        return earliest
    }

    /// Runs the timers that are due. Call at `nextDeadline` or shortly after.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        var actions: [Action] = []
        compensateForStall(at: now, into: &actions)
        if !isLeaving {
            advanceProbes(at: now, into: &actions)
            advanceRelays(at: now, into: &actions)
            advanceSuspicions(at: now, into: &actions)
            startProbeRoundIfDue(at: now, into: &actions)
            syncIfDue(at: now, into: &actions)
            advanceMTUProbe(at: now, into: &actions)
            sendDueHellos(at: now, into: &actions)
        }
        gossip(at: now, into: &actions)
        if let storeAt = knownPeerCache.deadline, storeAt <= now { storePeers(at: now, into: &actions) }
        return actions
    }

    /// Detects that the local process was stalled (hung, stopped or starved of CPU) and avoids blaming peers for it.
    ///
    /// Outstanding probes restart, and every suspicion is extended by the time missed.
    mutating func compensateForStall(at now: Instant, into actions: inout [Action]) {
        // Time before the last input is not a stall, even if a deadline was overdue: the process was running then.
        let expected = max(nextDeadline, lastInputAt)
        lastInputAt = max(lastInputAt, now)
        let stallDuration = expected.duration(to: now)
        guard !isLeaving, stallDuration > configuration.probeInterval + configuration.probeInterval else { return }
        healthMultiplier.increment()
        for var peer in peerTable.peers {
            guard let start = peer.suspicion?.start else { continue }
            peer.suspicion?.start = start.advanced(by: stallDuration)
            peerTable.set(peer)
        }
        // The MTU probe's ack may have been delayed by the stall too.
        mtuProbe = nil
        let targets = probes.map(\.target)
        probes = []
        relays = []
        for target in targets { probe(target, at: now, into: &actions) }
        nextProbeAt = now.advanced(by: healthMultiplier.scale(configuration.probeInterval))
    }
}

extension Instant {
    /// Later than any deadline: 292 years.
    static var distantFuture: Instant { Instant(nanoseconds: .max) }
}
