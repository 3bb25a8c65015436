internal import Wire

/// The copy with which the databases carry on when the owner forces that.
struct Survivor: Equatable {
    let node: NodeID
    let generation: String

    /// Chooses the newest copy; nil if there is none. The last primary has every commit, and a synchronous replica has
    /// the most of the others. After a restart, only the checkpoints tell.
    /// - Parameter last: What etcd has last said, if anything.
    init?(among nodes: [(node: NodeID, checkpoints: [String: UInt64])], plan: DataPlan, last: DataCluster?) {
        // The survivor of the last takeover may have died before anybody copied it.
        let generations = [plan.generation, plan.parent].compactMap { $0 }
        guard let generation = generations.first(where: { name in nodes.contains { $0.checkpoints[name] != nil } })
        else { return nil }
        let copies = nodes.compactMap { node, checkpoints -> (Int, UInt64, NodeID)? in
            let role = node == last?.placement.primary ? 2 : last?.synchronous.contains(node) == true ? 1 : 0
            return checkpoints[generation].map { (role, $0, node) }
        }
        guard let best = copies.max(by: <) else { return nil }
        (node, self.generation) = (best.2, generation)
    }
}
