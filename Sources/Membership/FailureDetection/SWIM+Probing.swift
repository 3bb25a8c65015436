import Wire

/// One question to a member whether it is there.
struct Probe: Sendable, Equatable {
    let target: NodeID
    let sequence: UInt32
    /// When help is asked for; nil once that has been done.
    var indirectProbeAt: Instant?
    let failsAt: Instant
    /// Whether it has no more time than a healthy node gives.
    let usesBaseTimeout: Bool
    var helpers: [NodeID] = []
    /// Helpers that have said that they are there, but got no answer either.
    var nackedBy: [NodeID] = []

    var nextDeadline: Instant { indirectProbeAt ?? failsAt }
}

extension SWIM {
    /// Begins a round if it is time.
    mutating func startProbeRoundIfDue(at now: Instant, into actions: inout [Action]) {
        guard nextProbe <= now else { return }
        if probeList.count == 0 {
            // With nobody to ask, nothing says that we are unwell.
            healthMultiplier.decrement()
        }
        for _ in 0..<min(configuration.probesPerInterval, probeList.count) {
            guard let target = probeList.next(using: &random) else { break }
            probe(target, at: now, into: &actions)
        }
        nextProbe = now.advanced(by: healthMultiplier.scale(configuration.probeInterval))
    }

    /// Probes a member, unless that is going on already. `usesBaseTimeout`: in no more time than a healthy node takes.
    mutating func probe(_ target: NodeID, usesBaseTimeout: Bool = false, at now: Instant, into actions: inout [Action])
    {
        guard !isLeaving, let peer = peerTable[target], peer.state.isPresent else { return }
        guard !probes.contains(where: { $0.target == target }) else { return }
        let multiplier = usesBaseTimeout ? 1 : healthMultiplier.score + 1
        let probe = Probe(
            target: target, sequence: nextSequence(),
            indirectProbeAt: now.advanced(by: configuration.probeTimeout * multiplier),
            failsAt: now.advanced(by: configuration.probeInterval * multiplier), usesBaseTimeout: multiplier == 1)
        probes.append(probe)
        send(.ping(sequence: probe.sequence, target: target), to: peer, into: &actions)
    }

    /// Asks for help, and gives up, where it is time.
    mutating func advanceProbes(at now: Instant, into actions: inout [Action]) {
        for index in probes.indices where probes[index].indirectProbeAt.map({ $0 <= now }) == true {
            probeIndirectly(index, at: now, into: &actions)
        }
        let failed = probes.filter { $0.failsAt <= now }
        probes.removeAll { $0.failsAt <= now }
        for probe in failed { handleProbeFailure(probe, at: now, into: &actions) }
    }

    /// Asks others to ping the target, and asks it once more ourselves: either datagram may just have been lost.
    private mutating func probeIndirectly(_ index: Int, at now: Instant, into actions: inout [Action]) {
        let probe = probes[index]
        let others = peerTable.peers.filter { $0.state == .alive && $0.node != probe.target }
        let helpers = others.shuffled(using: &random).prefix(configuration.indirectProbes)
        probes[index].indirectProbeAt = nil
        probes[index].helpers = helpers.map(\.node)
        guard let peer = peerTable[probe.target] else { return }
        send(.ping(sequence: probe.sequence, target: probe.target), to: peer, into: &actions)
        // A refusal has to be here before the probe fails: it tells a silent target from silent helpers (Lifeguard).
        let nackTimeout = now.duration(to: probe.failsAt) * 8 / 10
        let request = Message.Body.pingRequest(
            sequence: probe.sequence, target: probe.target,
            timeoutMilliseconds: UInt16(clamping: nackTimeout.wholeNanoseconds / 1_000_000))
        for helper in helpers { send(request, to: helper, into: &actions) }
    }

    /// Nobody has heard the target. Helpers that were silent too are probed right away: if several nodes crashed at
    /// once, all are found out in this one round.
    private mutating func handleProbeFailure(_ failed: Probe, at now: Instant, into actions: inout [Action]) {
        let silent = failed.helpers.filter { !failed.nackedBy.contains($0) }
        // A healthy node that hears nothing does not begin to doubt itself in the middle of finding out.
        for helper in silent { probe(helper, usesBaseTimeout: failed.usesBaseTimeout, at: now, into: &actions) }
        healthMultiplier.increment(by: failed.helpers.isEmpty ? 1 : silent.count)
        suspect(failed.target, at: now, into: &actions)
    }

    /// Somebody answered: the target itself, or a helper in its name, with what it knows of the target.
    mutating func handleAck(
        _ sequenceNumber: UInt32, by origin: Origin, with records: [MemberRecord], at now: Instant,
        into actions: inout [Action]
    ) {
        let node = origin.sender.node
        guard sequenceNumber != 0, !handleMTUProbeAck(sequenceNumber, by: node) else { return }
        if let index = probes.firstIndex(where: { $0.matchesAck(sequenceNumber, from: node) }) {
            let target = probes.remove(at: index).target
            pathMonitor.recordAck(target, directly: target == node, at: now)
            healthMultiplier.decrement()
            if target != node { learnAddressFromHelper(to: target, by: origin, records, at: now, into: &actions) }
        } else if !forwardAck(sequenceNumber, by: node, into: &actions) {
            actions.append(.ignored(.lateAnswer))
        }
    }

    /// A helper is there but has not heard the target.
    mutating func handleNack(_ sequenceNumber: UInt32, by node: NodeID, into actions: inout [Action]) {
        guard let index = probes.firstIndex(where: { $0.sequence == sequenceNumber && $0.helpers.contains(node) })
        else {
            return actions.append(.ignored(.lateAnswer))
        }
        if !probes[index].nackedBy.contains(node) { probes[index].nackedBy.append(node) }
    }

    /// A number for a question; never 0, which asks for nothing.
    mutating func nextSequence() -> UInt32 {
        lastSequence = lastSequence == .max ? 1 : lastSequence + 1
        return lastSequence
    }
}

extension Probe {
    fileprivate func matchesAck(_ sequenceNumber: UInt32, from node: NodeID) -> Bool {
        sequence == sequenceNumber && (target == node || helpers.contains(node))
    }
}
