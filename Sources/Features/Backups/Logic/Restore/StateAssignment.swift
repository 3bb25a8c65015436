public import Wire

/// Decides which node gets the apps' state of which node of a backup. A node gets that of one at most.
public struct StateAssignment: Sendable {
    /// A member of this cluster.
    public struct Node: Hashable, Sendable {
        /// Its ID.
        public let id: NodeID
        /// Its name.
        public let name: String
        /// Whether it is running.
        public let isPresent: Bool

        /// Creates a member.
        public init(id: NodeID, name: String, isPresent: Bool) {
            (self.id, self.name, self.isPresent) = (id, name, isPresent)
        }
    }

    /// A person's choice for one node of the backup.
    public enum Choice: Hashable, Sendable {
        /// This node gets it.
        case node(NodeID)
        /// It waits for a node that joins later.
        case wait
        /// It isn't restored.
        case drop
    }

    private let nodes: [Node]

    /// Creates the assignment for these members. The first ones are preferred.
    public init(nodes: [Node]) { self.nodes = nodes }

    /// Assigns the states of a restore: as chosen, then to the same node, then to a running node with the same name.
    /// - Parameter usesAnyNode: Whether the rest goes to the remaining nodes. They must have nothing to lose.
    public func assign(_ states: [RestoredState], choices: [NodeID: Choice], usesAnyNode: Bool) -> [RestoredState] {
        var targets: [NodeID: NodeID] = [:]
        for case (let source, .node(let node)) in choices { targets[source] = node }
        let open = states.filter { choices[$0.source] == nil }
        match(open, into: &targets) { $0.source == $1.id }
        match(open, into: &targets) { $0.name == $1.name && $1.isPresent }
        match(open, into: &targets) { usesAnyNode && $1.isPresent }
        return states.filter { choices[$0.source] != .drop }.map { state in
            var state = state
            state.assign(to: targets[state.source], members: nodes.map(\.id))
            return state
        }
    }

    /// Returns the waiting state that goes to a node that has joined since the restore: the one with its name, or
    /// else the first that no other new node gets. All nodes compute the same.
    public func claim(of node: NodeID, among states: [RestoredState]) -> RestoredState? {
        var targets: [NodeID: NodeID] = [:]
        for state in states { targets[state.source] = state.target }
        let waiting = states.filter { $0.target == nil }
        func isNew(_ node: Node, for state: RestoredState) -> Bool {
            node.isPresent && !state.knownNodes.contains(node.id)
        }
        match(waiting, into: &targets) { isNew($1, for: $0) && $0.name == $1.name }
        match(waiting, into: &targets) { isNew($1, for: $0) }
        return waiting.first { targets[$0.source] == node }
    }

    private func match(
        _ states: [RestoredState], into targets: inout [NodeID: NodeID], where fits: (RestoredState, Node) -> Bool
    ) {
        for state in states where targets[state.source] == nil {
            let taken = Set(targets.values)
            targets[state.source] = nodes.first { !taken.contains($0.id) && fits(state, $0) }?.id
        }
    }
}
