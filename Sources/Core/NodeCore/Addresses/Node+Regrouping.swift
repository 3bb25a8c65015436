internal import VRRP
internal import Wire

/// Keeps the virtual routers in line with the configured and leased addresses. State is carried over by IP address.
extension Node {
    /// The fixed addresses, followed by the leased one.
    private var wantedAddresses: [FloatingAddress] {
        let fixed = configuration.live.floatingAddresses
        guard let leased = leaseManager?.installedAddress, !fixed.contains(where: { $0.ip == leased.ip }) else {
            return fixed
        }
        return fixed + [leased]
    }

    /// Whether this node knows of nothing that keeps it from holding a router's addresses.
    private func isClaimable(_ router: FloatingRouter) -> Bool { router.fault == nil && !isInConflict(router) }

    /// Adds the pending addresses that have passed their conflict probe to their groups.
    mutating func admitPendingAddresses(at now: Instant, into actions: inout [Action]) {
        guard mode == .standard, routers.contains(where: { $0.isPending && isClaimable($0) }) else { return }
        regroupAddresses(in: mode, removingBecause: .reconfigured, at: now, into: &actions)
    }

    /// Releases the addresses that are no longer wanted, and builds the routers for the others in `newMode`.
    mutating func regroupAddresses(
        in newMode: LiveSettings.Mode, removingBecause reason: TransitionReason, at now: Instant,
        into actions: inout [Action]
    ) {
        let (before, wanted) = (floatingAddresses, wantedAddresses)
        for index in routers.indices {
            removeAddresses(of: index, except: wanted, because: reason, at: now, into: &actions)
        }
        let previous = routers
        mode = newMode
        routers = FloatingRouter.groups(of: wanted, mode: newMode).flatMap { makeRouters(for: $0, from: previous) }
        updateTieBreakers()
        for index in routers.indices {
            let settings = FloatingRouter.vrrpConfiguration(for: routers[index].addresses, mode: mode, configuration)
            perform(routers[index].vrrp.reconfigure(settings, at: now), of: index, at: now, into: &actions)
            alignAddresses(of: index, from: previous, at: now, into: &actions)
        }
        applyPriority(at: now, into: &actions)
        siteGossip.isStale = true
        if floatingAddresses != before { actions.append(.setFloatingAddresses(floatingAddresses)) }
    }

    /// Releases a router's unwanted addresses, and resigns if none is left.
    private mutating func removeAddresses(
        of index: Int, except wanted: [FloatingAddress], because reason: TransitionReason, at now: Instant,
        into actions: inout [Action]
    ) {
        let removed = routers[index].addresses.filter { address in !wanted.contains { $0.ip == address.ip } }
        let state = routers[index].vrrp.state
        if removed.count == routers[index].addresses.count {
            perform(routers[index].vrrp.shutdown(reason: reason, at: now), of: index, at: now, into: &actions)
        } else if state != .initialize {
            if state == .active { actions += removed.map { .release($0) } }
            actions += removed.map { .log(.transition($0, from: state, to: .initialize, reason)) }
        }
        for address in removed {
            conflicts.forget(address.ip)
            removalLimiters[address.ip] = nil
        }
    }

    /// Returns the router for a group, followed by a pending one for each address that can't join it yet.
    ///
    /// The group continues the previous router of one of its addresses, preferably an Active one.
    private func makeRouters(for group: [FloatingAddress], from previous: [FloatingRouter]) -> [FloatingRouter] {
        func source(of address: FloatingAddress) -> FloatingRouter? { previous.first { $0.contains(address.ip) } }
        func makeRouter(_ addresses: [FloatingAddress], after source: FloatingRouter?, isPending: Bool)
            -> FloatingRouter
        {
            var router =
                source ?? FloatingRouter(addresses, mode: mode, configuration: configuration, node: session.node)
            router.setAddresses(addresses, from: previous)
            router.isPending = isPending
            return router
        }
        let sources = group.compactMap(source)
        let states: [RouterState] = [.active, .backup, .initialize]
        let candidates = states.flatMap { state in sources.filter { $0.vrrp.state == state && !$0.isPending } }
        guard let base = candidates.first else { return [makeRouter(group, after: sources.first, isPending: false)] }
        let pending = group.filter { address in
            guard let source = source(of: address) else { return true }
            return !base.contains(address.ip) && source.vrrp.state == .initialize && !isClaimable(source)
        }
        return [makeRouter(group.filter { !pending.contains($0) }, after: base, isPending: false)]
            + pending.map { makeRouter([$0], after: source(of: $0), isPending: true) }
    }

    /// Gives the addresses that have joined a router its state.
    private mutating func alignAddresses(
        of index: Int, from previous: [FloatingRouter], at now: Instant, into actions: inout [Action]
    ) {
        let state = routers[index].vrrp.state
        for address in routers[index].addresses {
            guard let source = previous.first(where: { $0.contains(address.ip) }) else { continue }
            // An address that was Active has changed its state only by a transition of the router, which is logged.
            guard source.vrrp.state != state, source.vrrp.state != .active else { continue }
            actions.append(.log(.transition(address, from: source.vrrp.state, to: state, .reconfigured)))
            guard state == .active else { continue }
            actions.append(.claim(address))
            perform(routers[index].vrrp.restartAnnouncements(at: now), of: index, at: now, into: &actions)
        }
    }
}
