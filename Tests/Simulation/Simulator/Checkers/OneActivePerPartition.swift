import Wire

/// Checks that each floating address has exactly one holder in each clean partition with a healthy host. An exception
/// lasts at most `bound`.
///
/// The timer restarts when the partition or its set of healthy processes changes. A restarted process is a new one,
/// even if no time passed between its end and its start: it has to wait for an advertisement again.
struct OneActivePerPartition: Checker {
    private struct WrongHolderCount: Hashable, Sendable {
        let component: Component
        let healthy: [HostID]
        let bootCounts: [Int]
        let address: IPAddress
        let isHeld: Bool
    }

    let bound: Duration
    private var timer = ConditionTimer<WrongHolderCount>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        var wrong: [WrongHolderCount] = []
        for component in world.components where component.isCleanPartition {
            let healthy = component.members.filter { world.isHealthy($0) }
            guard !healthy.isEmpty else { continue }
            for address in world.floatingAddresses {
                let count = world.holders(of: address, in: component).count
                guard count != 1 else { continue }
                let bootCounts = healthy.map { world.bootCount(of: $0) }
                wrong.append(
                    WrongHolderCount(
                        component: component, healthy: healthy, bootCounts: bootCounts, address: address,
                        isHeld: count > 0))
            }
        }
        guard let first = timer.updateAndGetOverdue(wrong, bound: bound, at: now).first else { return nil }
        let holders = world.holders(of: first.address, in: first.component)
        return violation(at: now, "\(first.address) was held by \(holders) of \(first.component.members) for \(bound)")
    }
}
