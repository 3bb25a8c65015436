import Wire

/// Selects probe targets round-robin, reshuffling the list after each pass (SWIM §4.3).
///
/// Unlike random selection, this bounds the time until a member is probed again.
struct ProbeList: Sendable {
    private var targets: [NodeID] = []
    private var nextIndex = 0

    /// The number of probe targets.
    var count: Int { targets.count }

    /// Inserts a member at a random position, so new members are not all probed last.
    mutating func insert(_ node: NodeID, using random: inout SeededGenerator) {
        guard !targets.contains(node) else { return }
        let index = Int.random(in: 0...targets.count, using: &random)
        targets.insert(node, at: index)
        if index < nextIndex { nextIndex += 1 }
    }

    mutating func remove(_ node: NodeID) {
        guard let index = targets.firstIndex(of: node) else { return }
        targets.remove(at: index)
        if index < nextIndex { nextIndex -= 1 }
    }

    /// Returns the next probe target; nil if the list is empty.
    mutating func next(using random: inout SeededGenerator) -> NodeID? {
        guard !targets.isEmpty else { return nil }
        if nextIndex >= targets.count {
            targets.shuffle(using: &random)
            nextIndex = 0
        }
        defer { nextIndex += 1 }
        return targets[nextIndex]
    }
}
