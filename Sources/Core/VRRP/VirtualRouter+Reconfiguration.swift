public import Wire

/// Changing the settings of a running router.
extension VirtualRouter {
    /// How many advertisements with a new, longer interval are sent at the old one. A Backup that misses all of them
    /// would take over, because it still expects the old interval.
    private static let advertisementsAtPreviousInterval = 4

    /// Replaces the settings and keeps the state (row 38 of the state table).
    ///
    /// The caller claims or releases the addresses that an Active router gains or loses. `preemptDelay` counts from now
    /// if preemption was off.
    public mutating func reconfigure(_ new: Configuration, at now: Instant) -> [Action] {
        guard new != configuration else { return [] }
        // A stall is measured by the old interval, which the Backups still use.
        let stallActions = recoverFromStall(at: now)
        let old = configuration
        configuration = new
        preemptionStartsAt =
            old.preempt
            ? preemptionStartsAt.advanced(by: new.preemptDelay - old.preemptDelay) : now.advanced(by: new.preemptDelay)
        guard case .active(var active) = phase else { return stallActions }
        if new.interval > old.interval {
            let shortest = min(
                Timers.duration(of: old.interval), active.previousInterval?.duration ?? ownTimers.interval)
            active.previousInterval = (shortest, Self.advertisementsAtPreviousInterval)
        }
        return stallActions + advertise(active, at: now)
    }

    /// Delays a Backup's takeover, because it may not hear the Active node until that has the new settings too (row
    /// 39). The next advertisement ends the delay.
    public mutating func holdOff(for delay: Duration) {
        guard case .backup(var backup) = phase else { return }
        backup.postpone(by: delay)
        phase = .backup(backup)
    }

    /// Accepts an Active node of lower priority until `end`, as during `preemptDelay` (row 8).
    public mutating func postponePreemption(until end: Instant) { preemptionStartsAt = max(preemptionStartsAt, end) }

    /// The differences between an advertisement and this router's settings.
    public func mismatches(in advertisement: Advertisement) -> [AdvertisementMismatch] {
        var found: [AdvertisementMismatch] = []
        if advertisement.interval != configuration.interval { found.append(.interval(advertisement.interval)) }
        let advertised = advertisement.addresses
        if advertised != configuration.addresses, Set(advertised) != Set(configuration.addresses) {
            found.append(.addresses(advertised))
        }
        return found
    }
}
