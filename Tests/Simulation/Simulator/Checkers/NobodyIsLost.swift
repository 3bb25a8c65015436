import Wire

/// For scenarios without failures: checks that every host always considers all hosts alive.
struct NobodyIsLost: Checker {
    let nextDeadline: Instant? = nil

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        let hostCount = world.hosts.count
        guard let host = world.hosts.first(where: { world.clusterView(of: $0).count != hostCount }) else { return nil }
        return violation(at: now, "\(host) sees \(world.clusterView(of: host))")
    }
}
