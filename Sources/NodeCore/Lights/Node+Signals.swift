internal import Membership
internal import Publishing
internal import VRRP
internal import Wire

extension Node {
    /// When the node has listened long enough to run for Active.
    var startupDelayEndsAt: Instant {
        startup.time.advanced(by: startup.isPairing ? configuration.pairingStartupDelay : configuration.startupDelay)
    }
    /// When a node that has met no one is called alone.
    var joinDeadline: Instant { startup.time.advanced(by: configuration.joinTimeout) }

    /// Shows the first signal of the table that holds.
    mutating func updateSignal(at now: Instant, into actions: inout [Action]) {
        let signal = signal(at: now)
        guard signal != currentSignal else { return }
        currentSignal = signal
        actions.append(.showSignal(signal))
    }

    /// A function of its own that changes nothing: where the node may change, the closure would copy it whole.
    private func signal(at now: Instant) -> Signal { Signal.first { applies($0, at: now) } }

    private func applies(_ signal: Signal, at now: Instant) -> Bool {
        switch signal {
        case .identify: identifyTracker.blinksUntil != nil
        case .duplicateIdentity: duplicateIdentity != nil
        // The stranger may be the very cluster that this node is not in yet, or not any more.
        case .addressConflict: !conflicts.isEmpty && !isOutsideCluster
        case .split: routers.contains { $0.isContested }
        case .cannotServe:
            (!health.isServing || site.isBehind || cannotHoldAnyAddress) && !isStarting(at: now) && !isOnlyLinkDown
        case .isolated:
            isOnlyLinkDown
                || (!membershipView.hasPresentPeers && membershipView.hasDeadPeers && diagnosis.isCutOff(at: now))
        case .blocked: diagnosis.hasProblem(\.isUDPBlocked)
        case .oneWay: diagnosis.hasProblem { $0 == .unanswered || $0.isOneWay }
        case .otherVersion: hasVersionMismatch
        case .otherKey:
            !membershipView.hasPresentPeers && !isPairingOrUnpaired && diagnosis.hasProblem(\.indicatesUnknownKey)
        case .narrow: diagnosis.hasProblem { if case .pathFault(_, .narrow) = $0 { true } else { false } }
        case .attention:
            (health.needsAttention || servesDifferentRelease || siteNotifications.areReleaseSourcesUnreachable)
                && !isStarting(at: now)
        case .starting: isStarting(at: now)
        case .draining: isDraining
        case .pairing: pairing?.closesAt != nil
        case .asking: pairing?.record.state == .alone && !membershipView.hasPresentPeers
        case .joining: !membershipView.hasPresentPeers && now < joinDeadline
        case .alone: !membershipView.hasPresentPeers && !membershipView.hasDeadPeers
        case .leaderOfFewer: isDegraded && routers.contains { $0.vrrp.state == .active }
        case .leader: routers.contains { $0.vrrp.state == .active }
        case .memberOfFewer: isDegraded
        case .member: true
        }
    }

    /// Whether another node could not take over: it is dead, or lacks the release that this one serves.
    private var isDegraded: Bool { membershipView.hasDeadPeers || site.isAhead }

    /// Whether a member is of another version. Whoever has no key cannot be believed, unless there is nobody else.
    private var hasVersionMismatch: Bool {
        let isAlone = !membershipView.hasPresentPeers
        return diagnosis.hasProblem { problem in
            problem.isVersionMismatch || isAlone && problem == .unreadable(.otherVersion)
        }
    }

    /// Whether this is the node that serves another version of the site than the rest.
    private var servesDifferentRelease: Bool {
        diagnosis.hasProblem { $0 == .releaseMismatch(session.node, isOwn: true) }
    }

    /// Whether floating addresses are wanted and none can be held here. The site is served all the same, but nobody
    /// who looks for it at a floating address would find it here.
    private var cannotHoldAnyAddress: Bool {
        !routers.isEmpty && routers.allSatisfy { $0.fault != nil && $0.fault != .starting }
    }

    /// Whether this node is by itself, and has no key yet, or hears those of another.
    private var isOutsideCluster: Bool {
        !membershipView.hasPresentPeers && (isPairingOrUnpaired || diagnosis.hasProblem(\.indicatesUnknownKey))
    }

    /// Whether it has no key in its file, and gathers others, or asks to be let in.
    private var isPairingOrUnpaired: Bool { pairing?.closesAt != nil || pairing?.record.state == .alone }

    /// Whether a cable, or what stands for one, is all that is missing.
    private var isOnlyLinkDown: Bool {
        guard health.isServing else { return health.reasons.allSatisfy(\.isLinkDown) }
        return !routers.isEmpty && routers.allSatisfy { $0.fault?.isLinkDown == true }
    }

    private func isStarting(at now: Instant) -> Bool { health.reasons.contains(.starting) || now < startupDelayEndsAt }
}
