import Wire

/// Checks that the status LEDs match the host's role: one that shows "leader" holds a floating address, and one that
/// shows "member" holds none. A mismatch lasts at most `bound`. More urgent signals aren't checked.
struct LightsTellTheTruth: Checker {
    private struct Mismatch: Hashable, Sendable {
        let host: HostID
        let lights: String
    }

    let bound: Duration
    private var timer = ConditionTimer<Mismatch>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        let running = world.hosts.filter { world.processState(of: $0) == .running }
        let mismatches = running.compactMap { host in
            let lights = world.lights(of: host)
            let holdsAddress = world.floatingAddresses.contains { world.holds(host, $0) }
            let memberSignals = ["member", "degradedMember"]
            let isMismatch =
                holdsAddress ? memberSignals.contains(lights) : ["leader", "degradedLeader", "alone"].contains(lights)
            return isMismatch ? Mismatch(host: host, lights: lights) : nil
        }
        guard let mismatch = timer.updateAndGetOverdue(mismatches, bound: bound, at: now).first else { return nil }
        return violation(at: now, "the lights of \(mismatch.host) say \(mismatch.lights) for \(bound)")
    }
}
