import ClusterState
import Wire

/// Checks that once all hosts run and are connected, they have the same settings within `bound`. The timer restarts
/// when a host's settings change.
struct SameSettingsAfterHeal: Checker {
    let bound: Duration
    private var timer = ConditionTimer<[SettingValues]>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        let isHealed = world.components.contains { $0.isCleanPartition && $0.members.count == world.hosts.count }
        let values = isHealed ? world.hosts.map { world.settings(of: $0)?.values ?? [:] } : []
        let diverged = values.allSatisfy { $0 == values.first } ? [] : [values]
        guard !timer.updateAndGetOverdue(diverged, bound: bound, at: now).isEmpty else { return nil }
        return violation(at: now, "for \(bound) the hosts have \(values.map(\.text))")
    }
}
