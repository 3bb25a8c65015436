public import Wire

/// An outstanding MTU probe: a full-size datagram that a member must acknowledge.
struct MTUProbe: Sendable, Equatable {
    let target: NodeID
    let sequence: UInt32
    let failsAt: Instant
}

extension SWIM {
    /// A member marked dead counts as still sending if a datagram arrived within this time. A running node sends hellos
    /// at least this often.
    private static var recentContactWindow: Duration { .seconds(40) }
    /// Datagrams that arrive this soon after a member is declared dead were already in flight, and do not count.
    private static var inFlightGracePeriod: Duration { .seconds(2) }

    /// The detected faults in the network paths to running members, sorted by node ID.
    public func pathFaults(at now: Instant) -> [(node: NodeID, fault: PathFault)] {
        peerTable.peers.compactMap { peer in
            switch peer.state {
            case .alive, .suspect:
                pathMonitor.fault(with: peer.node, lastReceivedAt: peer.lastReceivedAt, at: now).map { (peer.node, $0) }
            // The member is sending, so it is running. If it could hear us, it would have refuted its death.
            case .dead: isSendingAfterDeath(peer, at: now) ? (peer.node, .outboundBlocked) : nil
            case .left: nil
            }
        }
    }

    /// Whether a member that was declared dead has sent a datagram since then, and recently.
    private func isSendingAfterDeath(_ peer: Peer, at now: Instant) -> Bool {
        guard let receivedAt = peer.lastReceivedAt else { return false }
        return peer.since.advanced(by: Self.inFlightGracePeriod) < receivedAt
            && receivedAt.duration(to: now) < Self.recentContactWindow
    }

    /// Times out the outstanding MTU probe, and sends the next one when due.
    ///
    /// All other datagrams in a small cluster are small, so without these probes a low path MTU would go unnoticed
    /// until a large message is needed.
    mutating func advanceMTUProbe(at now: Instant, into actions: inout [Action]) {
        if let outstanding = mtuProbe, outstanding.failsAt <= now {
            mtuProbe = nil
            if peerTable[outstanding.target]?.state == .alive {
                pathMonitor.recordMTUProbe(to: outstanding.target, acknowledged: false)
            }
            // Retry at once to confirm or rule out a suspected fault.
            if pathMonitor.isMTUFaultSuspected(outstanding.target) { nextMTUProbeAt = now }
        }
        guard mtuProbe == nil, nextMTUProbeAt <= now else { return }
        nextMTUProbeAt = now.advanced(by: configuration.mtuProbeInterval)
        let alive = peerTable.peers.filter { $0.state == .alive && $0.record.address != nil }
        // Half of the time, prefer a member with a known MTU fault, which may have been fixed.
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

    /// Completes the outstanding MTU probe if the ack matches it. Returns whether it did.
    mutating func handleMTUProbeAck(_ sequenceNumber: UInt32, by node: NodeID) -> Bool {
        guard let outstanding = mtuProbe, outstanding.sequence == sequenceNumber, outstanding.target == node else {
            return false
        }
        mtuProbe = nil
        pathMonitor.recordMTUProbe(to: node, acknowledged: true)
        return true
    }

    var mtuProbeDeadline: Instant { mtuProbe?.failsAt ?? nextMTUProbeAt }
}
