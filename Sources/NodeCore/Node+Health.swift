public import Wire

/// What the node's surroundings say of it.
extension Node {
    /// The shell has looked at the node: what stands against its serving, and the release it serves (the first eight
    /// bytes of the release ID; 0 for none).
    ///
    /// `obstacles` stand against single floating addresses: the node serves, and runs for every other address.
    public mutating func update(
        health: Health, faults: [IPAddress: Health.Reason] = [:], release: UInt64, at now: Instant
    ) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        let isNew = updateFaults(faults, into: &actions)
        guard isNew || health != self.health || release != self.servedReleasePrefix else { return [] }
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

    /// Every floating address, in the order of the configuration.
    var addresses: [FloatingAddress] { routers.flatMap(\.addresses) }
}
