internal import Wire

/// Detects in-service nodes that keep serving a different release than the rest.
struct ReleaseMismatchDetector: Sendable {
    /// How long releases may differ before it is reported. Someone may be copying the site to one node after another.
    static let gracePeriod = Duration.seconds(60)

    private var differsSince: Instant?

    /// Returns the nodes that differ from the most common release, once `gracePeriod` has elapsed. Ties are broken by
    /// the leader's release, then by the lowest node ID.
    ///
    /// `releases` holds the release of each in-service node that has one.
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
