internal import Wire

/// Whether the nodes in service serve the same version of the site, and since when they don't.
struct ReleaseMismatchDetector: Sendable {
    /// How long they may differ before people are told: somebody may be copying the site to one after the other.
    static let gracePeriod = Duration.seconds(60)

    private var differsSince: Instant?

    /// Who serves another version than most; with as many on both sides, another than the leader, or else than the node with the
    /// lowest ID. Nobody before `patience` is over.
    ///
    /// `releases` are those of the nodes in service that have one.
    mutating func update(_ releases: [NodeID: UInt64], leader: NodeID?, at now: Instant) -> [NodeID] {
        let counts = releases.values.reduce(into: [:]) { $0[$1, default: 0] += 1 }
        guard counts.count > 1, let maxCount = counts.values.max() else {
            differsSince = nil
            return []
        }
        let since = differsSince ?? now
        differsSince = since
        guard since.advanced(by: Self.gracePeriod) <= now else { return [] }
        let majority = releases.filter { counts[$0.value] == maxCount }.keys.sorted()
        let reference = majority.first { $0 == leader } ?? majority.first
        let expected = reference.flatMap { releases[$0] }
        return releases.filter { $0.value != expected }.keys.sorted()
    }
}
