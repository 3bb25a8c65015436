internal import VRRP
public import Wire

/// The timers that follow a change of the settings.
struct ReconfigurationState: Sendable {
    /// Until when advertisements in standard mode are also sent sealed.
    var sealedCopiesUntil = Instant.zero
    /// When the mode changes even if the addresses of a group still have different holders; nil unless it is waiting.
    var modeSwitchDeadline: Instant?

    /// How long the change to standard mode waits: the nodes get it at different times, and then hand over.
    static let modeSwitchTimeout = Duration.milliseconds(1500)
}

/// Changing the settings of a running node.
///
/// The nodes get a change at different times. An address that stays keeps its state and its holder meanwhile, because
/// sealed advertisements are matched by address and Backups accept them in both modes.
extension Node {
    /// The longest time between the first and the last node's change that causes no takeover.
    public static let settlingPeriod = Duration.seconds(3)

    /// The settings last given to the node.
    public var liveSettings: LiveSettings { configuration.live }

    /// Applies new settings; unchanged ones do nothing.
    ///
    /// A removed address is released at once. A new one has the fault `.starting` until the next
    /// ``update(health:faults:release:at:)``. Before a change to standard mode, call ``update(primary:at:)``.
    public mutating func reconfigure(_ settings: LiveSettings, at now: Instant) -> [Action] {
        let before = configuration.live
        // A stopped node keeps them for its successor.
        configuration.live = settings
        guard settings != before, !isStopped else { return [] }
        var actions: [Action] = []
        reconfigureLease(at: now, into: &actions)
        let routerID = settings.floatingAddresses.first?.virtualRouterID
        if mode == .standard, settings.mode == .sealed || routerID != before.floatingAddresses.first?.virtualRouterID {
            // Plain advertisements with the old settings no longer count.
            holdOffTakeovers(at: now)
            reconfiguration.sealedCopiesUntil = now.advanced(by: Self.settlingPeriod)
        }
        let reachedMode = settings.mode == .sealed ? .sealed : mode
        regroupAddresses(in: reachedMode, removingBecause: .reconfigured, at: now, into: &actions)
        // Peers answer advertisements, so their last heartbeat may be older than the new timeout.
        if settings.interval < before.interval { sharing.didBecomeHolder(after: nil, at: now) }
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Keeps the Backups from taking over, and the holders known, until the next advertisement or the end of the
    /// settling period.
    private mutating func holdOffTakeovers(at now: Instant) {
        let end = now.advanced(by: Self.settlingPeriod)
        for index in routers.indices where routers[index].isHeld {
            routers[index].vrrp.holdOff(for: Self.settlingPeriod)
            routers[index].holderExpiresAt = routers[index].holderExpiresAt.map { max($0, end) }
        }
    }

    /// Changes to standard mode, if the settings ask for it.
    ///
    /// There, the addresses of a group have one holder. So they are first handed over to one node, which keeps their
    /// connections and is possible only in sealed mode.
    mutating func reconcileMode(at now: Instant, into actions: inout [Action]) {
        guard mode == .sealed, configuration.live.mode == .standard else {
            reconfiguration.modeSwitchDeadline = nil
            return
        }
        let deadline = reconfiguration.modeSwitchDeadline ?? now.advanced(by: ReconfigurationState.modeSwitchTimeout)
        if now < deadline, gatherGroups(at: now, into: &actions) {
            reconfiguration.modeSwitchDeadline = deadline
            return
        }
        reconfiguration = ReconfigurationState(sealedCopiesUntil: now.advanced(by: Self.settlingPeriod))
        for index in routers.indices {
            cancelHandover(index)
            routers[index].incomingHandover = nil
        }
        regroupAddresses(in: .standard, removingBecause: .reconfigured, at: now, into: &actions)
    }

    /// Hands each address to the holder of the first address of its future group.
    /// - Returns: Whether a group still has several holders, or a handover is in progress.
    private mutating func gatherGroups(at now: Instant, into actions: inout [Action]) -> Bool {
        var isSplit = false
        for group in FloatingRouter.groups(of: floatingAddresses, mode: .standard) {
            let held = group.compactMap { address in routers.firstIndex { $0.contains(address.ip) && $0.holder != nil }
            }
            guard let target = held.first.flatMap({ routers[$0].holder }) else { continue }
            for index in held where routers[index].holder != target {
                isSplit = true
                guard routers[index].vrrp.state == .active, routers[index].handover == nil else { continue }
                startHandover(index, .rebalancing, onlyTo: target, at: now, into: &actions)
            }
        }
        return isSplit || routers.contains { $0.handover != nil || $0.incomingHandover != nil }
    }
}
