public import Wire

extension SWIM {
    /// When `deadlineReached` has to be called next; it may lie in the past.
    public var nextDeadline: Instant {
        // A node that leaves only goes on saying so.
        guard !isLeaving else { return gossipQueue.isEmpty ? .distantFuture : nextGossip }
        var earliest = min(nextSync, mtuProbeDeadline)
        // With nobody to ask, and no doubt about ourselves, there is no round; the first one met begins one at once.
        if probeList.count > 0 || healthMultiplier.score > 0 { earliest = min(earliest, nextProbe) }
        if !gossipQueue.isEmpty { earliest = min(earliest, nextGossip) }
        for probe in probes { earliest = min(earliest, probe.nextDeadline) }
        for relay in relays { earliest = min(earliest, relay.nextDeadline) }
        for deadline in [suspicionDeadline, helloSchedule.nextDeadline, knownPeerCache.deadline] {
            if let deadline { earliest = min(earliest, deadline) }
        }
        return earliest
    }

    /// Time has come to `nextDeadline`, or somewhat later.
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
        if let store = knownPeerCache.deadline, store <= now { storePeers(at: now, into: &actions) }
        return actions
    }

    /// Finds out that it was ourselves who stood still (hung, stopped, starved of CPU): then nobody else is to blame
    /// for what was not heard, so every probe begins anew and every suspect gets back the time that we missed.
    mutating func compensateForStall(at now: Instant, into actions: inout [Action]) {
        // What was due but not done since the last input does not count: then we were awake.
        let expected = max(nextDeadline, lastInputAt)
        lastInputAt = max(lastInputAt, now)
        let late = expected.duration(to: now)
        guard !isLeaving, late > configuration.probeInterval + configuration.probeInterval else { return }
        healthMultiplier.increment()
        for var peer in peerTable.peers {
            guard let start = peer.suspicion?.start else { continue }
            peer.suspicion?.start = start.advanced(by: late)
            peerTable.set(peer)
        }
        // Its acknowledgement may have waited as we did.
        mtuProbe = nil
        let targets = probes.map(\.target)
        probes = []
        relays = []
        for target in targets { probe(target, at: now, into: &actions) }
        nextProbe = now.advanced(by: healthMultiplier.scale(configuration.probeInterval))
    }
}

extension Instant {
    /// Later than any deadline: 292 years.
    static var distantFuture: Instant { Instant(nanoseconds: .max) }
}
