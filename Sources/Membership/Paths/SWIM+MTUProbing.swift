public import Wire

/// A datagram of full length that a member is to acknowledge.
struct MTUProbe: Sendable, Equatable {
    let target: NodeID
    let sequence: UInt32
    let failsAt: Instant
}

extension SWIM {
    /// Who is heard within this time is heard, though it counts as dead: it calls at least so often.
    private static var recentlyHeardWindow: Duration { .seconds(40) }
    /// What was on its way when somebody was buried does not count.
    private static var inFlightGracePeriod: Duration { .seconds(2) }

    /// What is wrong with the ways to members that live, as far as can be known, ordered by node ID.
    public func pathFaults(at now: Instant) -> [(node: NodeID, fault: PathFault)] {
        peerTable.peers.compactMap { peer in
            switch peer.state {
            case .alive, .suspect:
                pathMonitor.fault(with: peer.node, lastHeardAt: peer.lastHeardAt, at: now).map { (peer.node, $0) }
            // It speaks, so it lives; had it heard that it counts as dead, it would have said that it lives.
            case .dead: isHeardAfterDeath(peer, at: now) ? (peer.node, .unheard) : nil
            case .left: nil
            }
        }
    }

    private func isHeardAfterDeath(_ peer: Peer, at now: Instant) -> Bool {
        guard let heard = peer.lastHeardAt else { return false }
        return peer.since.advanced(by: Self.inFlightGracePeriod) < heard
            && heard.duration(to: now) < Self.recentlyHeardWindow
    }

    /// Sees now and then whether a datagram of full length reaches a member. All else is small in a small cluster, so that
    /// a link with too small an MTU would show only on the day on which something large is to be said.
    mutating func advanceMTUProbe(at now: Instant, into actions: inout [Action]) {
        if let outstanding = mtuProbe, outstanding.failsAt <= now {
            mtuProbe = nil
            if peerTable[outstanding.target]?.state == .alive {
                pathMonitor.recordMTUProbe(to: outstanding.target, acknowledged: false)
            }
            // A doubt is cleared up soon.
            if pathMonitor.isMTUFaultSuspected(outstanding.target) { nextMTUProbe = now }
        }
        guard mtuProbe == nil, nextMTUProbe <= now else { return }
        nextMTUProbe = now.advanced(by: configuration.mtuProbeInterval)
        let alive = peerTable.peers.filter { $0.state == .alive && $0.record.address != nil }
        // Every second time one that is held for narrow: it may be well again.
        let faulty = Bool.random(using: &random) ? alive.first { pathMonitor.hasMTUFault($0.node) } : nil
        let target =
            alive.first { pathMonitor.isMTUFaultSuspected($0.node) } ?? faulty ?? alive.randomElement(using: &random)
        guard let peer = target, let address = peer.record.address else { return }
        let newProbe = MTUProbe(
            target: peer.node, sequence: nextSequence(), failsAt: now.advanced(by: configuration.mtuProbeTimeout))
        mtuProbe = newProbe
        let packet = PacketBuilder(
            .mtuProbe(sequence: newProbe.sequence), version: version(for: peer.node), maxSize: maxPayloadSize)
        let padding = [UInt8](repeating: 0, count: maxPayloadSize - packet.bytes.count)
        actions.append(.send(packet.bytes + padding, to: address))
    }

    /// Whether the acknowledgement was for a datagram of full length.
    mutating func handleMTUProbeAck(_ sequenceNumber: UInt32, by node: NodeID) -> Bool {
        guard let outstanding = mtuProbe, outstanding.sequence == sequenceNumber, outstanding.target == node else {
            return false
        }
        mtuProbe = nil
        pathMonitor.recordMTUProbe(to: node, acknowledged: true)
        return true
    }

    var mtuProbeDeadline: Instant { mtuProbe?.failsAt ?? nextMTUProbe }
}
