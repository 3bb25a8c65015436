import Publishing
import Wire

/// Checks that once all hosts run and are connected, they serve the same edition within `bound`. The timer restarts
/// when what a host serves changes.
struct OneReleaseAfterHeal: Checker {
    private struct Divergence: Hashable, Sendable {
        let component: Component
        let sites: [SiteObservation]
    }

    let bound: Duration
    private var timer = ConditionTimer<Divergence>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        let healed = world.components.filter { $0.isCleanPartition && $0.members.count == world.hosts.count }
        let diverged = healed.compactMap { component -> Divergence? in
            let sites = component.members.map { world.site(of: $0) }
            return Set(sites.map(\.edition)).count == 1 ? nil : Divergence(component: component, sites: sites)
        }
        guard let first = timer.updateAndGetOverdue(diverged, bound: bound, at: now).first else { return nil }
        let served = first.sites.map { $0.edition?.description ?? "-" }.joined(separator: ", ")
        return violation(at: now, "for \(bound) the hosts serve \(served)")
    }
}
