internal import Wire

/// Carries the holders' verdicts about hung peers over a change of holder.
///
/// The new holder announces its own verdict only after its first advertisement. A hung peer that was dropped from the plan
/// in between would lose its connections.
struct InheritedHangs: Sendable {
    private var holders: [NodeID?] = []
    private var latest: Set<UInt32> = []
    private var inherited: Set<UInt32> = []
    /// When the inherited verdicts expire; nil if there are none.
    private(set) var expiresAt: Instant?

    /// Long enough for the new holder to be elected, and to announce its verdict.
    private static let retention = Duration.milliseconds(500)

    /// Returns the peers that are `hung` according to the current `holders`, and those that were just before they changed.
    mutating func merge(_ hung: Set<UInt32>, holders: [NodeID?], at now: Instant) -> Set<UInt32> {
        if holders != self.holders, !latest.isEmpty {
            (inherited, expiresAt) = (latest, now.advanced(by: Self.retention))
        } else if let expiresAt, expiresAt <= now {
            (inherited, self.expiresAt) = ([], nil)
        }
        (self.holders, latest) = (holders, hung.union(inherited))
        return latest
    }
}
