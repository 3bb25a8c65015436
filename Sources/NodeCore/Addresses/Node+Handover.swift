internal import VRRP
public import Wire

extension Node {
    /// Hands floating addresses over to other nodes, and stays in service: all of them, or the one named.
    ///
    /// - Returns: nil when this node holds no such address. If nobody takes over, it keeps what it has and says so.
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

    /// Lets go of a virtual router's addresses: by handing them over, where the node can still wait for that.
    mutating func resign(_ index: Int, because reason: TransitionReason, at now: Instant, into actions: inout [Action])
    {
        if routers[index].vrrp.state == .active, reason.allowsHandover, !routers[index].hasHandoverFailed {
            if routers[index].handover?.purpose == .leaving { return }
            if startHandover(index, .leaving, at: now, into: &actions) { return }
        }
        perform(routers[index].vrrp.shutdown(reason: reason, at: now), of: index, at: now, into: &actions)
    }

    /// Asks the best of those who have not been asked yet to take over; or `only` this one.
    /// - Returns: false when there is no one.
    @discardableResult
    mutating func startHandover(
        _ index: Int, _ purpose: Handover.Purpose, only: NodeID? = nil, after unresponsive: [NodeID] = [],
        at now: Instant, into actions: inout [Action]
    ) -> Bool {
        guard configuration.mode == .sealed, unresponsive.count < Handover.maxSuccessors else { return false }
        let successors = routers[index].successors(in: membershipView).filter {
            $0.address != nil && !unresponsive.contains($0.node) && (only ?? $0.node) == $0.node
        }
        guard let successor = successors.first else { return false }
        routers[index].handover = Handover(
            purpose, to: successor, after: unresponsive, step: routers[index].handoverStep, at: now)
        routers[index].vrrp.handOver(to: TieBreaker(successor.node))
        actions += routers[index].addresses.map { .log(.handover($0, to: successor.node)) }
        sendHandoverOffer(index, into: &actions)
        return true
    }

    private mutating func sendHandoverOffer(_ index: Int, into actions: inout [Action]) {
        guard let address = routers[index].handover?.successor.address else { return }
        send(RouterReference(routers[index]).message(MessageKind.handoverOffer), to: .address(address), into: &actions)
    }

    /// The successor has not advertised yet: ask again, or another.
    mutating func retryHandoverIfDue(_ index: Int, at now: Instant, into actions: inout [Action]) {
        guard var handover = routers[index].handover, handover.retryAt <= now else { return }
        guard handover.isExhausted else {
            handover.recordRetry(step: routers[index].handoverStep, at: now)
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

    private mutating func cancelHandover(_ index: Int) {
        routers[index].handover = nil
        routers[index].vrrp.handOver(to: nil)
    }

    /// A holder that may stay need not leave, and whoever did not want it then may want it the next time.
    mutating func cancelDeparture(_ index: Int) {
        routers[index].hasHandoverFailed = false
        if routers[index].handover?.purpose == .leaving { cancelHandover(index) }
    }

    /// The holder asks this node to take over. A node that may not run says nothing, and another is asked.
    mutating func receiveHandoverOffer(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        guard let index = routerIndex(of: payload) else { return }
        let mayTake = isEligible(for: routers[index], at: now) && configuration.mode == .sealed
        switch routers[index].vrrp.state {
        case .active: respondToLivenessQuery(from: source, into: &actions)
        case .backup where mayTake && [nil, sender.node].contains(routers[index].holder):
            guard routers[index].incomingHandover == nil else { return }
            routers[index].incomingHandover = IncomingHandover(
                sender.node, routers[index].addresses, step: routers[index].handoverStep, at: now)
            actions += routers[index].addresses.map { .prepareTakeover($0, from: source) }
        case .initialize, .backup: ignored.increment("offer that this node cannot take")
        }
    }

    /// What `adopt` asked for is done, or cannot be done: the address may be claimed.
    public mutating func didPrepareTakeover(_ ip: IPAddress, at now: Instant) -> [Action] {
        guard !isStopped, let index = routers.firstIndex(where: { $0.contains(ip) }) else { return [] }
        routers[index].incomingHandover?.pendingAddresses.removeAll { $0 == ip }
        guard routers[index].incomingHandover?.pendingAddresses.isEmpty == true else { return [] }
        var actions: [Action] = []
        completeTakeover(index, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Takes over, unless something has come between.
    mutating func completeTakeover(_ index: Int, at now: Instant, into actions: inout [Action]) {
        guard let succession = routers[index].incomingHandover else { return }
        routers[index].incomingHandover = nil
        guard isEligible(for: routers[index], at: now), [nil, succession.predecessor].contains(routers[index].holder)
        else {
            return
        }
        perform(
            routers[index].vrrp.acceptHandover(TieBreaker(succession.predecessor), at: now), of: index, at: now,
            into: &actions)
    }

    /// This node answers for a relinquished address no more. The successor is told, so that it announces the address
    /// once more; also by a node that has stopped.
    public mutating func didRelinquish(_ ip: IPAddress) -> [Action] {
        guard let index = routers.firstIndex(where: { $0.contains(ip) }), let successor = routers[index].lastSuccessor
        else { return [] }
        var actions: [Action] = []
        send(
            RouterReference(routers[index]).message(MessageKind.handoverComplete), to: .address(successor),
            into: &actions)
        return actions
    }

    mutating func receiveHandoverComplete(_ payload: [UInt8], at now: Instant, into actions: inout [Action]) {
        guard let index = routerIndex(of: payload) else { return }
        perform(routers[index].vrrp.announceAgain(at: now), of: index, at: now, into: &actions)
    }

    private mutating func routerIndex(of payload: [UInt8]) -> Int? {
        guard let reference = try? RouterReference(message: payload) else {
            ignored.increment("malformed hand-over")
            return nil
        }
        guard let index = routers.firstIndex(where: { RouterReference($0) == reference }) else {
            ignored.increment("hand-over of a virtual router that is not configured here")
            return nil
        }
        return index
    }
}

extension TransitionReason {
    /// Whether a holder that has to go for this reason can wait until another has taken over.
    fileprivate var allowsHandover: Bool {
        switch self {
        case .stopping, .draining, .cannotServe: true
        default: false
        }
    }
}
