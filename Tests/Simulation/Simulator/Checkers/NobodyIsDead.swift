import Wire

/// For scenarios without failures: checks that no host's status LEDs ever report a dead member or isolation.
struct NobodyIsDead: Checker {
    let nextDeadline: Instant? = nil

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        let failureSignals = ["degradedMember", "degradedLeader", "isolated"]
        guard let host = world.hosts.first(where: { failureSignals.contains(world.lights(of: $0)) }) else { return nil }
        return violation(at: now, "the lights of \(host) say \(world.lights(of: host))")
    }
}
