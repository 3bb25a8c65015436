import Wire

/// An ongoing suspicion of a member: when it started and which nodes share it.
struct Suspicion: Sendable, Equatable {
    /// When the suspicion started on this node.
    var start: Instant
    /// The suspecting nodes in order of arrival, without duplicates.
    private(set) var suspectedBy: [NodeID]
    /// When to ping the suspect next, to tell it of the suspicion; nil unless our own probe failed.
    var nextPingAt: Instant?

    init(start: Instant, suspectedBy: [NodeID]) {
        self.start = start
        self.suspectedBy = []
        for suspecter in suspectedBy { add(suspecter) }
    }

    /// Adds a suspecting node. Returns false if it is already listed or the list is full.
    @discardableResult mutating func add(_ suspecter: NodeID) -> Bool {
        guard !suspectedBy.contains(suspecter), suspectedBy.count < MemberRecord.maxSuspecters else { return false }
        suspectedBy.append(suspecter)
        return true
    }

    /// The number of independent suspicions after the first.
    var confirmations: Int { max(0, suspectedBy.count - 1) }
}
