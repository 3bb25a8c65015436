internal import VRRP
public import Wire

/// Handover: the holder moves a floating address to a chosen successor without dropping connections.
///
/// `index` always identifies a virtual router in `routers`.
extension Node {
    /// Hands the given floating address, or all of them, over to other nodes. The node stays in service.
    ///
    /// - Returns: Nil if this node holds no such address. If no node takes over, it keeps the address and logs that.
    public mutating func resign(_ ip: IPAddress? = nil, at now: Instant) -> [Action]? {
        let held = routers.indices.filter { index in
            routers[index].vrrp.state == .active && (ip.map { routers[index].contains($0) } ?? true)
        }
        guard !isStopped, !held.isEmpty else { return nil }
        var actions: [Action] = []
        for index in held where !startHandover(index, .manual, at: now, into: &actions) {
            actions += routers[index].addresses.map { .log(.handover($0, to: nil)) }
        }
        return actions
    }

    /// Hands a floating address to `target`, if this node holds it. In any case, this node neither preempts nor
    /// rebalances for five seconds, so the address stays there while all nodes repeat the call.
    public mutating func resign(_ ip: IPAddress, to target: NodeID, at now: Instant) -> [Action] {
        guard !isStopped, let index = routers.firstIndex(where: { $0.contains(ip) }) else { return [] }
        routers[index].vrrp.postponePreemption(until: now.advanced(by: .seconds(5)))
        rebalancer.resetTimer()
        cablePreference = CablePreference()
        var actions: [Action] = []
        if routers[index].vrrp.state == .active, routers[index].handover == nil {
            startHandover(index, .rebalancing, onlyTo: target, at: now, into: &actions)
        }
        return actions
    }

    /// Gives up a virtual router's addresses, by a graceful handover if the reason leaves time for one.
    mutating func resign(_ index: Int, because reason: TransitionReason, at now: Instant, into actions: inout [Action])
    {
        if routers[index].vrrp.state == .active, reason.allowsHandover, !routers[index].hasHandoverFailed {
            if routers[index].handover?.purpose == .leaving { return }
            if startHandover(index, .leaving, at: now, into: &actions) { return }
        }
        perform(routers[index].vrrp.shutdown(reason: reason, at: now), of: index, at: now, into: &actions)
    }

    /// Offers the addresses to the best successor not tried yet, or to `target` if it is given.
    /// - Returns: False if there is no such successor.
    @discardableResult
    mutating func startHandover(
        _ index: Int, _ purpose: Handover.Purpose, onlyTo target: NodeID? = nil, after unresponsive: [NodeID] = [],
        at now: Instant, into actions: inout [Action]
    ) -> Bool {
        guard mode == .sealed, unresponsive.count < Handover.maxSuccessors else { return false }
        let successors = routers[index].successors(in: membershipView).filter {
            $0.address != nil && !unresponsive.contains($0.node) && (target ?? $0.node) == $0.node
        }
        let reliable = successors.first { !isSuppressed($0.node) }
        guard let successor = reliable ?? successors.first else { return false }
        let step = routers[index].handoverStep + linkMargin(to: successor.node) / 4
        routers[index].handover = Handover(purpose, to: successor, after: unresponsive, step: step, at: now)
        routers[index].vrrp.handOver(to: TieBreaker(successor.node))
        actions += routers[index].addresses.map { .log(.handover($0, to: successor.node)) }
        sendHandoverOffer(index, into: &actions)
        return true
    }

    private mutating func sendHandoverOffer(_ index: Int, into actions: inout [Action]) {
        guard let address = routers[index].handover?.successor.address else { return }
        send(
            reference(to: index).encoded(kind: MessageKind.handoverOffer), to: .address(address),
            into: &actions)
    }

    /// Repeats the offer, or tries the next successor, if the current one has not advertised in time.
    mutating func retryHandoverIfDue(_ index: Int, at now: Instant, into actions: inout [Action]) {
        guard var handover = routers[index].handover, handover.retryAt <= now else { return }
        guard handover.isExhausted else {
            handover.recordRetry(at: now)
            routers[index].handover = handover
            return sendHandoverOffer(index, into: &actions)
        }
        let unresponsive = handover.unresponsive + [handover.successor.node]
        if handover.purpose == .rebalancing {
            rebalancer.recordRejection(by: handover.successor.node, at: now)
        } else if startHandover(index, handover.purpose, after: unresponsive, at: now, into: &actions) {
            return
        }
        cancelHandover(index)
        if handover.purpose == .leaving { routers[index].hasHandoverFailed = true }
        actions += routers[index].addresses.map { .log(.handover($0, to: nil)) }
    }

    mutating func cancelHandover(_ index: Int) {
        routers[index].handover = nil
        routers[index].vrrp.handOver(to: nil)
    }

    /// Cancels a `.leaving` handover because the node may hold the address again, and forgets an earlier failure.
    mutating func cancelDeparture(_ index: Int) {
        routers[index].hasHandoverFailed = false
        if routers[index].handover?.purpose == .leaving { cancelHandover(index) }
    }

    /// Handles the holder's offer to take over. An ineligible node stays silent, so the holder tries another.
    mutating func receiveHandoverOffer(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        guard let index = routerIndex(of: payload) else { return }
        let canTakeOver = isEligible(for: routers[index], at: now) && mode == .sealed
        switch routers[index].vrrp.state {
        case .active: respondToLivenessQuery(from: source, into: &actions)
        case .backup where canTakeOver && [nil, sender.node].contains(routers[index].holder):
            guard routers[index].incomingHandover == nil else { return }
            routers[index].incomingHandover = IncomingHandover(
                sender.node, routers[index].addresses, step: routers[index].handoverStep, at: now)
            actions += routers[index].addresses.map { .prepareTakeover($0, from: source) }
        case .initialize, .backup: ignored.increment("offer that this node cannot take")
        }
    }

    /// Reports that `Action.prepareTakeover` has finished or failed, so the address may be claimed.
    public mutating func didPrepareTakeover(_ ip: IPAddress, at now: Instant) -> [Action] {
        guard !isStopped, let index = routers.firstIndex(where: { $0.contains(ip) }) else { return [] }
        routers[index].incomingHandover?.pendingAddresses.removeAll { $0 == ip }
        guard routers[index].incomingHandover?.pendingAddresses.isEmpty == true else { return [] }
        var actions: [Action] = []
        completeTakeover(index, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Completes an incoming handover, unless this node has become ineligible or the holder has changed.
    mutating func completeTakeover(_ index: Int, at now: Instant, into actions: inout [Action]) {
        guard let incoming = routers[index].incomingHandover else { return }
        routers[index].incomingHandover = nil
        guard isEligible(for: routers[index], at: now), [nil, incoming.predecessor].contains(routers[index].holder)
        else {
            return
        }
        perform(
            routers[index].vrrp.acceptHandover(TieBreaker(incoming.predecessor), at: now), of: index, at: now,
            into: &actions)
    }

    /// Counts the connections that are worth waiting for, given their clients by floating address.
    ///
    /// Those of a successor can't finish, because its packets to the address stay on its own machine.
    public func countLiveConnections(_ clients: [IPAddress: [SocketAddress]]) -> [IPAddress: Int] {
        clients.reduce(into: [:]) { counts, entry in
            let successor = routers.first { $0.contains(entry.key) }?.lastSuccessor?.ip
            counts[entry.key] = entry.value.count { $0.ip != successor }
        }
    }

    /// Reports that this node no longer answers for a relinquished address.
    ///
    /// Notifies the successor so that it announces the address again. Works even after the node has stopped.
    public mutating func didRelinquish(_ ip: IPAddress) -> [Action] {
        guard let index = routers.firstIndex(where: { $0.contains(ip) }), let successor = routers[index].lastSuccessor
        else { return [] }
        var actions: [Action] = []
        send(
            reference(to: index).encoded(kind: MessageKind.handoverComplete), to: .address(successor),
            into: &actions)
        return actions
    }

    /// Announces the addresses again, now that the former holder no longer answers for them.
    mutating func receiveHandoverComplete(_ payload: [UInt8], at now: Instant, into actions: inout [Action]) {
        guard let index = routerIndex(of: payload) else { return }
        perform(routers[index].vrrp.restartAnnouncements(at: now), of: index, at: now, into: &actions)
    }

    private func reference(to index: Int) -> RouterReference {
        RouterReference(routers[index], virtualRouterID: sealedRouterID(index))
    }

    /// The virtual router that a handover message refers to; nil, counted as ignored, if there is none.
    private mutating func routerIndex(of payload: [UInt8]) -> Int? {
        guard let reference = try? RouterReference(decoding: payload) else {
            ignored.increment("malformed hand-over")
            return nil
        }
        guard let index = routers.firstIndex(where: reference.matches) else {
            ignored.increment("hand-over of a virtual router that is not configured here")
            return nil
        }
        return index
    }
}

extension TransitionReason {
    /// Whether a holder that resigns for this reason has time to wait for a successor.
    fileprivate var allowsHandover: Bool {
        switch self {
        case .stopping, .draining, .cannotServe: true
        default: false
        }
    }
}
