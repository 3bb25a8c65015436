public import ClusterState
public import Membership
internal import Wire

extension AlertCondition {
    /// The delay factor for a node that was stopped gracefully or hasn't started yet. It allows for a restart.
    static let restartFactor = 10

    /// Returns the conditions of all nodes and of their hardware. Forgotten nodes have none, and neither have drained
    /// ones while they are away: their alerts would never end, and keep the heartbeat silent.
    /// - Parameter unseen: The peers of an earlier run that haven't been seen in this one.
    public static func nodes(_ members: [Member], unseen: [KnownPeer], records: SharedRecords) -> [Self] {
        let nodes: [(id: NodeID, name: String, state: Member.State)] =
            members.filter { !$0.info.isForgotten }.map { ($0.id, $0.info.name, $0.state) }
            + unseen.map { ($0.id, $0.name, .left) }
        let aliveCount = nodes.count { $0.state.isPresent }
        let remaining = aliveCount == 1 ? "Only one node is left." : "\(aliveCount) nodes are left."
        return nodes.flatMap { id, givenName, state -> [Self] in
            guard state.isPresent || records[.drain(of: id)]?.isDrained != true else { return [] }
            let (key, name) = ("\(id)", givenName.isEmpty ? id.short : givenName)
            let presence: State =
                switch state {
                case .alive: .ok
                case .suspect: .unknown
                case .dead: .failing(delayFactor: 1)
                case .left: .failing(delayFactor: restartFactor)
                }
            let problems = records.hardwareProblems(of: id)
            let hardware = AlertSubject.Kind.allCases.compactMap { kind in
                kind.hardwareProblem.map { problem in
                    let current: State = problems.contains(problem) ? .failing(delayFactor: 1) : .ok
                    return Self(AlertSubject(kind, key), name: name, state == .alive ? current : .unknown)
                }
            }
            return [Self(AlertSubject(.nodeGone, key), name: name, presence, detail: remaining)] + hardware
        }
    }
}
