internal import ClusterState
internal import Membership
internal import Publishing
internal import VRRP
internal import Wire

/// The VRRP election of each floating address's holder. `index` always identifies a virtual router in `routers`.
extension Node {
    /// Starts the virtual routers whose addresses this node may hold, and resigns from the others.
    mutating func reconcileRouters(at now: Instant, into actions: inout [Action]) {
        for index in routers.indices {
            // Pass a copy: passing the array element directly would copy the whole node for every datagram.
            let router = routers[index]
            routers[index].vrrp.setRank(rank(for: router))
            let eligible = isEligible(for: router, at: now)
            let isRunning = router.vrrp.state != .initialize
            if eligible { cancelDeparture(index) }
            if eligible && !isRunning {
                let reason: TransitionReason = lifecycle.wasJustResumed ? .resumed : .started
                // No advertisement has set the margin yet.
                if mode == .standard, lacksMarginAtPeers { routers[index].vrrp.linkMargin = LinkMargin.maximum }
                perform(
                    routers[index].vrrp.startup(because: reason, at: now), of: index, at: now, into: &actions)
            } else if !eligible && isRunning {
                resign(index, because: reasonToResign(routers[index]), at: now, into: &actions)
            }
        }
        if routers.contains(where: { $0.vrrp.state != .initialize }) { lifecycle.wasJustResumed = false }
    }

    /// Whether this node may hold a virtual router's addresses.
    func isEligible(for router: FloatingRouter, at now: Instant) -> Bool {
        health.isServing && !site.isBehind && router.fault == nil && !isDraining && !isStopping && lifecycle.hasSynced
            && settingsAllowAddresses && !isInConflict(router) && canAdvertise(router) && !router.isPending
            // Without its records, a node holds the address only so that a linked home can reach it.
            && (site.loss == nil || !membershipView.presentMembers.contains(where: \.info.isServing))
    }

    /// Whether the settings let this node hold addresses. With damaged ones, it does only so that a home can reach it.
    var settingsAllowAddresses: Bool {
        guard settings.hold == .damaged else { return settings.hold == nil }
        return !membershipView.presentMembers.contains(where: \.info.isServing)
            && settings.store.values.keys.contains(where: \.isHomeEntry)
    }

    func isInConflict(_ router: FloatingRouter) -> Bool {
        router.addresses.contains { conflicts[$0.ip] != nil }
    }

    /// Updates the per-address faults and logs the changes.
    /// - Returns: Whether any fault changed.
    mutating func updateFaults(_ faults: [IPAddress: Health.Reason], into actions: inout [Action]) -> Bool {
        var didChange = false
        for index in routers.indices {
            for address in routers[index].addresses {
                let change = routers[index].setFault(faults[address.ip], for: address.ip)
                if change.didChange { didChange = true }
                if change.shouldLog { actions.append(.log(.addressFault(address, faults[address.ip]))) }
            }
        }
        return didChange
    }

    private func reasonToResign(_ router: FloatingRouter) -> TransitionReason {
        if isInConflict(router) { return .addressConflict }
        if isStopping { return .stopping }
        if isDraining { return .draining }
        let reasons = health.reasons + [router.fault].compactMap { $0 }
        return reasons.contains(where: \.isLinkDown) ? .linkDown : .cannotServe
    }

    /// Runs a virtual router's due timers: VRRP, address renewal, holder expiry and handover.
    mutating func handleRouterDeadline(_ index: Int, at now: Instant, into actions: inout [Action]) {
        if let due = routers[index].vrrp.nextDeadline, due <= now {
            perform(routers[index].vrrp.deadlineReached(at: now), of: index, at: now, into: &actions)
        }
        if let due = routers[index].renewAt, due <= now {
            if !routers[index].vrrp.isConfirmingLeadership { actions += routers[index].addresses.map { .claim($0) } }
            routers[index].renewAt = now.advanced(by: configuration.addressRenewalInterval)
        }
        if let due = routers[index].holderExpiresAt, due <= now { setHolder(index, nil, until: nil, into: &actions) }
        if let due = routers[index].rival?.expiresAt, due <= now { routers[index].rival = nil }
        routers[index].expireOtherActive(at: now)
        retryHandoverIfDue(index, at: now, into: &actions)
        if let due = routers[index].incomingHandover?.deadline, due <= now {
            completeTakeover(index, at: now, into: &actions)
        }
    }

    /// Executes the actions of the virtual router at `index`.
    mutating func perform(
        _ routerActions: [VirtualRouter.Action], of index: Int, at now: Instant, into actions: inout [Action]
    ) {
        let addresses = routers[index].addresses
        for action in routerActions {
            switch action {
            case .advertise(let advertisement): advertise(advertisement, of: index, at: now, into: &actions)
            case .claim:
                actions += addresses.map { .claim($0) }
                routers[index].renewAt = now.advanced(by: configuration.addressRenewalInterval)
            case .release:
                actions += addresses.map { .release($0) }
                routers[index].renewAt = nil
            case .releaseGracefully:
                actions += addresses.map { .relinquish($0) }
                routers[index].renewAt = nil
                routers[index].lastSuccessor = routers[index].handover?.successor.address
            case .sendLivenessProbe:
                guard let holder = routers[index].holder else {
                    routers[index].vrrp.handleProbeUnavailable()
                    continue
                }
                actions.append(.probeLiveness(holder))
            case .announce: actions += addresses.map { .announce($0) }
            case .transition(let from, let to, let reason):
                routers[index].recordTransition(.init(from: from, to: to, reason: reason, at: now))
                actions += addresses.map { .log(.transition($0, from: from, to: to, reason)) }
                routers[index].hasHandoverFailed = false
                routers[index].incomingHandover = nil
                if to == .active { routers[index].lastSuccessor = nil }
                if from == .active { routers[index].handover = nil }
                if to == .active { sharing.didBecomeHolder(after: routers[index].holder, at: now) }
                if to == .active { monitorFormerHolder(of: index, replacedBecause: reason, at: now, into: &actions) }
                if to == .active { monitorHungPeers(at: now) }
                if to == .active { setHolder(index, session.node, until: nil, into: &actions) }
                if from == .active { setHolder(index, nil, until: nil, into: &actions) }
            case .mismatchDetected(let mismatch):
                actions += addresses.prefix(1).map { .log(.configurationMismatch($0, mismatch)) }
            case .ignored(let reason): ignored.increment("advertisement: \(reason)")
            }
        }
    }
}
