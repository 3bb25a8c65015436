internal import ClusterState
internal import Membership
internal import Publishing
internal import VRRP
public import Wire

extension Node {
    /// The end of the startup delay, during which the node only listens and stays out of the election.
    var startupDelayEndsAt: Instant {
        startup.time.advanced(by: startup.isPairing ? configuration.pairingStartupDelay : configuration.startupDelay)
    }
    /// When a node that has found no peers switches from `joining` to `alone`.
    var joinDeadline: Instant { startup.time.advanced(by: configuration.joinTimeout) }

    /// Shows or ends the signal `updating`.
    public mutating func setUpdating(_ isUpdating: Bool, at now: Instant) -> [Action] {
        self.isUpdating = isUpdating
        return reconcileActions(at: now)
    }

    /// Shows the highest-priority signal that applies, if it has changed.
    mutating func updateSignal(at now: Instant, into actions: inout [Action]) {
        let signal = signal(at: now)
        guard signal != currentSignal else { return }
        currentSignal = signal
        actions.append(.showSignal(signal))
    }

    /// The signal to show. Kept non-mutating, because in a mutating function the closure would copy the whole node.
    private func signal(at now: Instant) -> Signal { Signal.first { applies($0, at: now) } }

    /// Whether the signal's condition holds, regardless of higher-priority signals.
    private func applies(_ signal: Signal, at now: Instant) -> Bool {
        switch signal {
        case .identify: identifyTracker.blinksUntil != nil
        case .buttonHeld: button.isHeld
        case .buttonRefused: button.refusalEndsAt != nil
        case .buttonPressed: button.windowEndsAt != nil
        case .updating: isUpdating
        case .duplicateIdentity: duplicateIdentity != nil
        // The foreign host may be the very cluster that this node has not joined yet, or has lost.
        case .addressConflict: !conflicts.isEmpty && !isOutsideCluster
        case .splitBrain: routers.contains { $0.isSplitBrain }
        case .cannotServe:
            (!health.isServing || siteAccess?.isBlocked == true || cannotHoldAnyAddress) && !isStarting(at: now)
                && !isOnlyLinkDown
        case .isolated:
            isOnlyLinkDown
                || (!membershipView.hasPresentPeers && membershipView.hasDeadPeers && diagnosis.isCutOff(at: now))
        case .udpBlocked: diagnosis.hasProblem(\.isUDPBlocked)
        case .oneWay: diagnosis.hasProblem { $0 == .unanswered || $0.isOneWay }
        case .otherVersion: hasVersionMismatch
        case .otherKey:
            !membershipView.hasPresentPeers && !isPairingOrUnpaired && diagnosis.hasProblem(\.indicatesUnknownKey)
        case .smallMTU: diagnosis.hasProblem { if case .pathFault(_, .mtuTooSmall) = $0 { true } else { false } }
        case .needsAttention: health.needsAttention && !isStarting(at: now)
        case .starting: isStarting(at: now)
        case .draining: isDraining
        case .pairing: pairing?.closesAt != nil
        case .awaitingAdmission:
            (pairing?.record.state == .alone && !membershipView.hasPresentPeers)
                || (pairing?.record.isProvisional == true && pairing?.acceptsAdmission == true)
        case .joining: !membershipView.hasPresentPeers && now < joinDeadline
        case .alone: !membershipView.hasPresentPeers && !membershipView.hasDeadPeers
        case .degradedLeader: isDegraded && routers.contains { $0.vrrp.state == .active }
        case .leader: routers.contains { $0.vrrp.state == .active }
        case .degradedMember: isDegraded
        case .member: true
        }
    }

    /// Whether some other node could not take over, because it is dead or lacks the release that this node serves.
    private var isDegraded: Bool { membershipView.hasDeadPeers || site.isAhead }

    /// Whether a node uses an unsupported protocol version. Unauthenticated senders count only if there are no peers.
    private var hasVersionMismatch: Bool {
        let isAlone = !membershipView.hasPresentPeers
        return diagnosis.hasProblem { problem in
            problem.isVersionMismatch || isAlone && problem == .unreadable(.otherVersion)
        }
    }

    /// Whether there are floating addresses and this node can hold none of them. It still serves the site at its own
    /// address.
    private var cannotHoldAnyAddress: Bool {
        !routers.isEmpty && routers.allSatisfy { $0.fault != nil && $0.fault != .starting }
    }

    /// Whether this node has no peers, and is either unpaired or receiving datagrams sealed with an unknown key.
    private var isOutsideCluster: Bool {
        !membershipView.hasPresentPeers && (isPairingOrUnpaired || diagnosis.hasProblem(\.indicatesUnknownKey))
    }

    /// Whether this node's pairing window is open, or it is waiting to be admitted.
    private var isPairingOrUnpaired: Bool { pairing?.closesAt != nil || pairing?.record.state == .alone }

    /// Whether a link that is down is this node's only fault.
    private var isOnlyLinkDown: Bool {
        guard health.isServing else { return health.reasons.allSatisfy(\.isLinkDown) }
        return !routers.isEmpty && routers.allSatisfy { $0.fault?.isLinkDown == true }
    }

    /// Whether the node hasn't begun to serve yet. Getting the peers' settings can outlast the startup delay.
    private func isStarting(at now: Instant) -> Bool {
        let isSyncing = siteAccess == .awaitingPeers && (settings.hold == .syncing || settingsSync.syncedAt != nil)
        return health.reasons.contains(.starting) || now < startupDelayEndsAt || isSyncing
    }
}
