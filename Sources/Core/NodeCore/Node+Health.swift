public import Wire

/// Health updates from the daemon.
extension Node {
    /// Applies the result of the daemon's self-check. `release` is the first eight bytes of the served release's ID, or
    /// 0.
    ///
    /// `faults` affect individual floating addresses: the node keeps serving, and may still hold the others.
    public mutating func update(
        health: Health, faults: [IPAddress: Health.Reason] = [:], release: UInt64, at now: Instant
    ) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        let didFaultsChange = updateFaults(faults, into: &actions)
        guard didFaultsChange || health != self.health || release != self.servedReleasePrefix else { return [] }
        if health.reasons != self.health.reasons, !health.reasons.contains(.starting) {
            actions.append(.log(.healthChanged(health)))
        }
        self.health = health
        self.servedReleasePrefix = release
        applyPriority(at: now, into: &actions)
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }
}
