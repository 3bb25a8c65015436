import Wire

/// A member's grace: since when it is suspected, and by whom.
struct Suspicion: Sendable, Equatable {
    /// When it began here.
    var start: Instant
    /// Who accuses, the first one first; all different.
    private(set) var suspectedBy: [NodeID]
    /// When we tell the suspect next; nil unless our own probe missed it.
    var nextPing: Instant?

    init(start: Instant, suspectedBy: [NodeID]) {
        self.start = start
        self.suspectedBy = []
        for suspecter in suspectedBy { add(suspecter) }
    }

    /// Adds an accuser; false if it is no news, or the case is complete.
    @discardableResult mutating func add(_ suspecter: NodeID) -> Bool {
        guard !suspectedBy.contains(suspecter), suspectedBy.count < MemberRecord.maxSuspecters else { return false }
        suspectedBy.append(suspecter)
        return true
    }

    /// How many found the same as the first accuser.
    var confirmations: Int { max(0, suspectedBy.count - 1) }
}
