import Wire

/// Checks that once all hosts run and are connected, their member lists are complete and equal within `bound`.
struct OneClusterAfterHeal: Checker {
    let bound: Duration
    private var timer = ConditionTimer<Component>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        let healed = world.components.filter { $0.isCleanPartition && $0.members.count == world.hosts.count }
        let diverged = healed.filter { component in
            let views = Set(component.members.map { world.clusterView(of: $0) })
            return views.count != 1 || views.first?.count != component.members.count
        }
        guard let component = timer.updateAndGetOverdue(diverged, bound: bound, at: now).first else { return nil }
        let views = component.members.map { "\($0) sees \(world.clusterView(of: $0))" }
        return violation(at: now, "for \(bound) " + views.joined(separator: "; "))
    }
}
