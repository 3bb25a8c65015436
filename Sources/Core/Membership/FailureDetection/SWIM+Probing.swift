import Wire

/// An outstanding SWIM probe of one member.
struct Probe: Sendable, Equatable {
    let target: NodeID
    let sequence: UInt32
    /// The repeated ping has its own number, so that a lost first ping can be told from a late one.
    var retrySequence: UInt32?
    /// When to send the ping requests; nil once they have been sent.
    var indirectProbeAt: Instant?
    let failsAt: Instant
    /// Whether the probe uses the base timeouts, not scaled by the local health multiplier.
    let usesBaseTimeout: Bool
    /// The helpers: the members that were asked, by a ping request, to probe the target on our behalf.
    var helpers: [NodeID] = []
    /// The helpers that sent a nack: they are reachable, but got no ack from the target either.
    var nackedBy: [NodeID] = []

    var nextDeadline: Instant { indirectProbeAt ?? failsAt }

    fileprivate func matchesAck(_ sequenceNumber: UInt32, from node: NodeID) -> Bool {
        (sequence == sequenceNumber || retrySequence == sequenceNumber) && (target == node || helpers.contains(node))
    }
}

extension SWIM {
    /// How many copies of the repeated ping go over a link that loses packets.
    private static var retriesAfterLoss: Int { 5 }

    /// Starts a probe round if one is due.
    mutating func startProbeRoundIfDue(at now: Instant, into actions: inout [Action]) {
        guard nextProbeAt <= now else { return }
        if probeList.count == 0 {
            // With no member to probe, nothing suggests that the local node is unhealthy.
            healthMultiplier.decrement()
        }
        for _ in 0..<min(configuration.probesPerInterval, probeList.count) {
            guard let target = probeList.next(using: &random) else { break }
            probe(target, at: now, into: &actions)
        }
        nextProbeAt = now.advanced(by: healthMultiplier.scale(configuration.probeInterval))
    }

    /// Probes a member unless a probe of it is outstanding. `usesBaseTimeout` bypasses the local health multiplier.
    mutating func probe(_ target: NodeID, usesBaseTimeout: Bool = false, at now: Instant, into actions: inout [Action])
    {
        guard !isLeaving, let peer = peerTable[target], peer.state.isPresent else { return }
        guard !probes.contains(where: { $0.target == target }) else { return }
        let multiplier = usesBaseTimeout ? 1 : healthMultiplier.score + 1
        let delay = linkQuality(to: target).delay
        let probe = Probe(
            target: target, sequence: nextSequence(),
            indirectProbeAt: now.advanced(by: max(configuration.probeTimeout * multiplier, delay)),
            failsAt: now.advanced(by: max(configuration.probeInterval * multiplier, delay * 2)),
            usesBaseTimeout: multiplier == 1)
        probes.append(probe)
        links[target, default: LinkEstimator()].recordPing(probe.sequence, at: now)
        send(.ping(sequence: probe.sequence, target: target), to: peer, into: &actions)
    }

    /// Sends the ping requests that are due, and fails the probes that have timed out.
    mutating func advanceProbes(at now: Instant, into actions: inout [Action]) {
        for index in probes.indices where probes[index].indirectProbeAt.map({ $0 <= now }) == true {
            probeIndirectly(index, at: now, into: &actions)
        }
        let failed = probes.filter { $0.failsAt <= now }
        probes.removeAll { $0.failsAt <= now }
        for probe in failed { handleProbeFailure(probe, at: now, into: &actions) }
    }

    /// Sends ping requests to random helpers, and pings the target again in case a datagram was simply lost.
    private mutating func probeIndirectly(_ index: Int, at now: Instant, into actions: inout [Action]) {
        let probe = probes[index]
        let others = peerTable.peers.filter { $0.state == .alive && $0.node != probe.target }
        let helpers = others.shuffled(using: &random).prefix(configuration.indirectProbes)
        probes[index].indirectProbeAt = nil
        probes[index].helpers = helpers.map(\.node)
        guard let peer = peerTable[probe.target] else { return }
        let retrySequence = nextSequence()
        probes[index].retrySequence = retrySequence
        for _ in 0..<(linkQuality(to: probe.target).loss > 0 ? Self.retriesAfterLoss : 1) {
            send(.ping(sequence: retrySequence, target: probe.target), to: peer, into: &actions)
        }
        // A nack must arrive before the probe fails, to tell a silent target from silent helpers (Lifeguard).
        let nackTimeout = now.duration(to: probe.failsAt) * 8 / 10
        let request = Message.Body.pingRequest(
            sequence: probe.sequence, target: probe.target,
            timeoutMilliseconds: UInt16(clamping: nackTimeout.wholeNanoseconds / 1_000_000))
        for helper in helpers { send(request, to: helper, into: &actions) }
    }

    /// Suspects the target of a failed probe. Helpers that sent no nack are probed at once, so simultaneous crashes are
    /// all detected in this round.
    private mutating func handleProbeFailure(_ failed: Probe, at now: Instant, into actions: inout [Action]) {
        let silentHelpers = failed.helpers.filter { !failed.nackedBy.contains($0) }
        // These follow-up probes keep the base timeouts if the failed probe had them, although the health score now
        // rises.
        for helper in silentHelpers { probe(helper, usesBaseTimeout: failed.usesBaseTimeout, at: now, into: &actions) }
        healthMultiplier.increment(by: failed.helpers.isEmpty ? 1 : silentHelpers.count)
        suspect(failed.target, at: now, into: &actions)
    }

    /// Handles an ack from the target itself, or one forwarded by a helper with its record of the target.
    mutating func handleAck(
        _ sequenceNumber: UInt32, by origin: Origin, with records: [MemberRecord], at now: Instant,
        into actions: inout [Action]
    ) {
        let node = origin.sender.node
        guard sequenceNumber != 0, !handleMTUProbeAck(sequenceNumber, by: node) else { return }
        links[node]?.recordAck(sequenceNumber, at: now)
        if let index = probes.firstIndex(where: { $0.matchesAck(sequenceNumber, from: node) }) {
            let target = probes.remove(at: index).target
            pathMonitor.recordAck(target, directly: target == node, at: now)
            healthMultiplier.decrement()
            if target != node {
                learnAddressFromHelper(of: target, by: origin, records: records, at: now, into: &actions)
            }
        } else if !forwardAck(sequenceNumber, by: node, into: &actions) {
            actions.append(.ignored(.lateAnswer))
        }
    }

    /// Handles a nack: the helper is reachable, but got no ack from the target.
    mutating func handleNack(_ sequenceNumber: UInt32, by node: NodeID, into actions: inout [Action]) {
        guard let index = probes.firstIndex(where: { $0.sequence == sequenceNumber && $0.helpers.contains(node) })
        else {
            return actions.append(.ignored(.lateAnswer))
        }
        if !probes[index].nackedBy.contains(node) { probes[index].nackedBy.append(node) }
    }

    /// Returns the next probe sequence number. Skips 0, which marks a ping that awaits no ack.
    mutating func nextSequence() -> UInt32 {
        lastSequence = lastSequence == .max ? 1 : lastSequence + 1
        return lastSequence
    }
}
