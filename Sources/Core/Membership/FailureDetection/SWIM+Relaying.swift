import Wire

/// An indirect probe that this node performs for another member, in response to a ping request.
struct RelayedProbe: Sendable, Equatable {
    /// A received ping request. `sequence` is the number that the requester expects in the ack or nack.
    struct Request: Sendable, Equatable {
        let requester: NodeID
        let source: SocketAddress
        let sequence: UInt32
        let timeout: Duration
    }

    let request: Request
    let target: NodeID
    let sequence: UInt32
    /// When to send a nack; nil once it has been sent.
    var nackAt: Instant?
    /// Until when a late ack is still forwarded.
    let expiresAt: Instant

    var nextDeadline: Instant { nackAt ?? expiresAt }
}

extension SWIM {
    /// The limit on concurrent relayed probes: ample for a small cluster, and a bound against a member that floods us.
    private static var maxRelays: Int { 64 }

    /// Handles a ping request by pinging `target` for the requester.
    ///
    /// Only members may ask, and only members are pinged, at their known address. A request cannot direct traffic
    /// elsewhere.
    mutating func handlePingRequest(
        _ request: RelayedProbe.Request, target: NodeID, at now: Instant, into actions: inout [Action]
    ) {
        guard !isLeaving else { return actions.append(.ignored(.leaving)) }
        guard let requester = peerTable[request.requester], requester.state.isPresent else {
            return actions.append(.ignored(.notAMember))
        }
        guard relays.count < Self.maxRelays else { return actions.append(.ignored(.full)) }
        guard let peer = peerTable[target], peer.record.address != nil else {
            actions.append(.ignored(.unknownTarget))
            return respond(request, with: .nack(sequence: request.sequence), into: &actions)
        }
        let maxTimeout = configuration.probeInterval * (configuration.maxLocalHealthScore + 1)
        let timeout = min(request.timeout, maxTimeout)
        let relay = RelayedProbe(
            request: request, target: target, sequence: nextSequence(),
            nackAt: now.advanced(by: timeout), expiresAt: now.advanced(by: timeout * 2))
        relays.append(relay)
        send(.ping(sequence: relay.sequence, target: target), to: peer, into: &actions)
    }

    /// Sends the nacks that are due, and removes expired relays.
    mutating func advanceRelays(at now: Instant, into actions: inout [Action]) {
        for index in relays.indices where relays[index].nackAt.map({ $0 <= now }) == true {
            relays[index].nackAt = nil
            let request = relays[index].request
            respond(request, with: .nack(sequence: request.sequence), into: &actions)
        }
        relays.removeAll { $0.expiresAt <= now }
    }

    /// Forwards an ack to the member that requested the probe. Returns false if no relay matches.
    mutating func forwardAck(_ sequenceNumber: UInt32, by node: NodeID, into actions: inout [Action]) -> Bool {
        guard let index = relays.firstIndex(where: { $0.sequence == sequenceNumber && $0.target == node }) else {
            return false
        }
        let request = relays.remove(at: index).request
        // Include the target's record and address: a requester that needs a helper may have a stale address.
        let targetRecord = peerTable[node].flatMap { $0.state == .alive && $0.lastReceivedAt != nil ? $0.record : nil }
        respond(request, with: .ack(sequence: request.sequence), about: targetRecord, into: &actions)
        return true
    }

    private mutating func respond(
        _ request: RelayedProbe.Request, with body: Message.Body, about target: MemberRecord? = nil,
        into actions: inout [Action]
    ) {
        send(
            body, to: request.source, node: request.requester, leadingRecords: target.map { [$0] } ?? [], into: &actions
        )
    }
}
