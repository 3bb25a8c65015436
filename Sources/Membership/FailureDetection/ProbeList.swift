import Wire

/// Selects probe targets round-robin, reshuffling the list after each pass (SWIM §4.3).
///
/// Unlike random selection, this bounds the time until a member is probed again.
struct ProbeList: Sendable {
    private var order: [NodeID] = []
    private var position = 0

    /// The number of probe targets.
    var count: Int { order.count }

    /// Inserts a member at a random position, so new members are not all probed last.
    mutating func insert(_ node: NodeID, using random: inout SeededGenerator) {
        guard !order.contains(node) else { return }
        let index = Int.random(in: 0...order.count, using: &random)
        order.insert(node, at: index)
        if index < position { position += 1 }
    }

    mutating func remove(_ node: NodeID) {
        guard let index = order.firstIndex(of: node) else { return }
        order.remove(at: index)
        if index < position { position -= 1 }
    }

    /// Returns the next probe target; nil if the list is empty.
    mutating func next(using random: inout SeededGenerator) -> NodeID? {
        guard !order.isEmpty else { return nil }
        if position >= order.count {
            order.shuffle(using: &random)
            position = 0
        }
        defer { position += 1 }
        return order[position]
    }
}
