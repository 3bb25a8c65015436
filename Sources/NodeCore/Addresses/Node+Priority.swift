internal import VRRP
public import Wire

extension Node {
    /// Lowers the configured VRRP priority by `penalty`, to a minimum of 1, for example while a tracked interface is
    /// down.
    public mutating func setPriorityPenalty(_ penalty: UInt8, at now: Instant) -> [Action] {
        guard !isStopped, penalty != priorityPenalty else { return [] }
        priorityPenalty = penalty
        var actions: [Action] = []
        applyPriority(at: now, into: &actions)
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Applies the effective priority to all virtual routers.
    mutating func applyPriority(at now: Instant, into actions: inout [Action]) {
        for index in routers.indices where routers[index].vrrp.priority != priority {
            perform(routers[index].vrrp.setPriority(priority, at: now), of: index, at: now, into: &actions)
        }
    }

    /// The priority of a node that should lead only if no other node can.
    static let lastResortPriority: UInt8 = 1

    /// The effective VRRP priority.
    var priority: UInt8 {
        guard !health.isLastResort, configuration.live.priority > priorityPenalty else {
            return Self.lastResortPriority
        }
        return configuration.live.priority - priorityPenalty
    }
}
