internal import Wire

/// Advertisement handling and state transitions.
extension VirtualRouter {
    /// The timers for this node's configured interval and priority, without a rank delay.
    var ownTimers: Timers { Timers(interval: configuration.interval, priority: priority) }

    func advertisement(priority: UInt8) -> Advertisement {
        Advertisement(
            virtualRouterID: configuration.virtualRouterID, priority: priority, interval: configuration.interval,
            addresses: configuration.addresses)
    }

    /// Why an advertisement must be ignored; nil if it must be processed.
    func reasonToIgnore(_ advertisement: Advertisement, from sender: TieBreaker, at now: Instant) -> IgnoreReason? {
        if case .initialize = phase { return .notRunning }
        guard advertisement.virtualRouterID == configuration.virtualRouterID else {
            return .otherRouter(advertisement.virtualRouterID)
        }
        guard advertisement.addresses.first?.isIPv4 == configuration.addresses.first?.isIPv4 else {
            return .otherFamily
        }
        if sender == tieBreaker { return .ownEcho }
        if priority == 255 { return .addressOwner }
        guard case .active(let active) = phase, let predecessor = active.predecessor else { return nil }
        let isFromPredecessor = predecessor.node == sender && now < predecessor.until
        return isFromPredecessor && advertisement.priority != Advertisement.resignationPriority ? .predecessor : nil
    }

    /// Compares an advertisement with the configuration, and reports the mismatches that are new.
    mutating func detectMismatches(_ advertisement: Advertisement) -> [Action] {
        let current = mismatches(in: advertisement)
        defer { reportedMismatches = current }
        return current.filter { !reportedMismatches.contains($0) }.map { .mismatchDetected($0) }
    }

    /// Restarts the Active_Down timer, unless the sender is to be preempted (rows 6 to 9 and 36 of the state table).
    mutating func handleAdvertisement(
        _ advertisement: Advertisement, from sender: TieBreaker, as backup: Backup, at now: Instant
    ) -> [Action] {
        let resigned = advertisement.priority == Advertisement.resignationPriority
        if resigned, let active = backup.lastAdvertisement?.node, active != sender { return [.ignored(.notActive)] }
        if configuration.preempt, now >= preemptionStartsAt, advertisement.priority < priority, !resigned {
            var backup = backup
            backup.forgetActive()
            phase = .backup(backup)
            return [.ignored(.lowerPriority)]
        }
        let interval = resigned ? backup.interval : advertisement.interval
        if let lastAdvertisement = backup.lastAdvertisement, lastAdvertisement.node != sender {
            jitter = JitterEstimator()
        }
        if let delay = backup.advertisementDelay(of: sender, at: now) {
            jitter.record(delay, interval: Timers.duration(of: backup.interval), base: configuration.gracePeriod)
        }
        phase = .backup(
            Backup(
                waitingFrom: now, interval: interval, priority: priority, rank: rank, resigned: resigned,
                activeNode: sender, canProbe: isProbingEnabled, isSteady: jitter.isSteady, margin: linkMargin))
        return []
    }

    /// Yields to a successor or a higher claim, and otherwise reasserts the addresses (rows 14 to 18 and 30).
    mutating func handleAdvertisement(
        _ advertisement: Advertisement, from sender: TieBreaker, as active: Active, at now: Instant
    ) -> [Action] {
        let claimsAddresses = advertisement.priority != Advertisement.resignationPriority
        if claimsAddresses, active.successor == sender {
            becomeBackup(interval: advertisement.interval, at: now, activeNode: sender)
            return [.releaseGracefully, .transition(from: .active, to: .backup, reason: .handedOver)]
        }
        if (advertisement.priority, sender) > (priority, tieBreaker) {
            becomeBackup(interval: advertisement.interval, at: now, activeNode: sender)
            let reason: TransitionReason =
                advertisement.priority > priority ? .higherPriority(advertisement.priority) : .higherTieBreaker
            let finalAdvertisement = self.advertisement(priority: priority)
            return [.release, .advertise(finalAdvertisement), .transition(from: .active, to: .backup, reason: reason)]
        }
        var active = active
        active.announcements.restart(at: now)
        let shouldAnnounce = active.announcements.fireIfDue(at: now)
        return advertise(active, at: now) + (shouldAnnounce ? [.announce] : [])
    }

    private mutating func becomeBackup(interval: UInt16, at now: Instant, activeNode node: TieBreaker? = nil) {
        phase = .backup(
            Backup(
                waitingFrom: now, interval: interval, priority: priority, rank: rank, activeNode: node,
                canProbe: isProbingEnabled, margin: linkMargin))
    }

    mutating func becomeActive(
        from previous: RouterState, because reason: TransitionReason, at now: Instant
    ) -> [Action] {
        var announcements = AnnouncementTimer(configuration.announcements, from: now)
        _ = announcements.fireIfDue(at: now)
        return [.claim] + advertise(Active(at: now, announcements), at: now)
            + [.announce, .transition(from: previous, to: .active, reason: reason)]
    }

    /// Sends an advertisement as the Active node and restarts the advertisement timer.
    mutating func advertise(_ active: Active, at now: Instant) -> [Action] {
        var active = active
        active.recordAdvertisement(at: now)
        phase = .active(active)
        return [.advertise(advertisement(priority: active.queriedAt == nil ? priority : Advertisement.queryPriority))]
    }

    /// Runs before every event. An Active router that has stalled queries its peers or steps down (rows 20, 31 and 32
    /// of the state table).
    mutating func recoverFromStall(at now: Instant, receiving received: Advertisement? = nil) -> [Action] {
        guard case .active(var active) = phase else { return [] }
        let hasCompetingClaim = received.map { $0.priority != Advertisement.resignationPriority } ?? false
        let stallDuration = active.lastAdvertisedAt.duration(to: now)
        // A pause counts as a stall once it is as long as the Backups' takeover timeout.
        guard stallDuration >= (isProbingEnabled ? ownTimers.probedDownInterval : ownTimers.activeDownInterval) else {
            // Another Active node's advertisement is the response to our query.
            return hasCompetingClaim && active.queriedAt != nil
                ? stepDown(after: stallDuration, resigning: false, at: now) : []
        }
        if stallDuration >= configuration.stallTolerance {
            return stepDown(after: stallDuration, resigning: true, at: now)
        }
        if hasCompetingClaim { return stepDown(after: stallDuration, resigning: false, at: now) }
        active.queriedAt = now
        return advertise(active, at: now)
    }

    /// Releases the addresses after a stall and becomes Backup. With `resigning`, also advertises priority 0.
    mutating func stepDown(after stallDuration: Duration, resigning: Bool, at now: Instant) -> [Action] {
        becomeBackup(interval: configuration.interval, at: now)
        let resignActions: [Action] =
            resigning ? [.advertise(advertisement(priority: Advertisement.resignationPriority))] : []
        return [.release] + resignActions + [.transition(from: .active, to: .backup, reason: .stalled(stallDuration))]
    }
}
