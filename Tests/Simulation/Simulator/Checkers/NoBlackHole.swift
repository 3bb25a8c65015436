import Wire

/// Checks that in a clean partition no neighbour cache maps a floating address to a host that doesn't hold it, for
/// longer than `bound`.
struct NoBlackHole: Checker {
    private struct StaleNeighbour: Hashable, Sendable {
        let component: Component
        let host: HostID
        let address: IPAddress
    }

    let bound: Duration
    private var timer = ConditionTimer<StaleNeighbour>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        var stale: [StaleNeighbour] = []
        for component in world.components where component.isCleanPartition {
            for address in world.floatingAddresses {
                let holders = world.holders(of: address, in: component)
                guard !holders.isEmpty else { continue }  // that is OneActivePerPartition's
                for host in component.members {
                    guard let target = world.neighbour(of: host, for: address), !holders.contains(target) else {
                        continue
                    }
                    stale.append(StaleNeighbour(component: component, host: host, address: address))
                }
            }
        }
        guard let first = timer.updateAndGetOverdue(stale, bound: bound, at: now).first else { return nil }
        let target = world.neighbour(of: first.host, for: first.address).map(\.description) ?? "no one"
        return violation(at: now, "\(first.host) sends what is for \(first.address) to \(target), for \(bound)")
    }
}
