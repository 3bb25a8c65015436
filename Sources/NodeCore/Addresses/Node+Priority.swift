internal import VRRP
public import Wire

extension Node {
    /// Takes so much from the priority of the configuration, of which at least 1 is left: something that this node should
    /// have is missing.
    public mutating func setPriorityPenalty(_ penalty: UInt8, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        guard penalty != priorityPenalty else { return [] }
        priorityPenalty = penalty
        var actions: [Action] = []
        applyPriority(at: now, into: &actions)
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Has the virtual routers run with the priority that the node has now.
    mutating func applyPriority(at now: Instant, into actions: inout [Action]) {
        for index in routers.indices where routers[index].vrrp.priority != priority {
            perform(routers[index].vrrp.setPriority(priority, at: now), of: index, at: now, into: &actions)
        }
    }

    /// The priority of a node that is to lead only while no other can.
    static let lastResortPriority: UInt8 = 1

    /// The priority that this node has now.
    var priority: UInt8 {
        guard !health.lacksData, configuration.priority > priorityPenalty else { return Self.lastResortPriority }
        return configuration.priority - priorityPenalty
    }
}
