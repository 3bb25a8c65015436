internal import Wire

/// Carries the holders' verdicts about hung peers over a change of holder.
///
/// The new holder announces its own verdict only after its first advertisement. A hung peer that was dropped from the plan
/// in between would lose its connections.
struct InheritedHangs: Sendable {
    private var holders: [NodeID?] = []
    /// The verdict of `holders`.
    private var confirmed: Set<UInt32> = []
    /// When each verdict of a former holder expires, unless a current one confirms it first.
    private var expiries: [UInt32: Instant] = [:]

    /// When the result of `merge` changes by itself.
    var nextExpiry: Instant? { expiries.values.min() }

    /// Returns the peers that are `hung` according to the current `holders`, and those that were before they changed.
    mutating func merge(_ hung: Set<UInt32>, holders: [NodeID?], retention: Duration, at now: Instant) -> Set<UInt32> {
        if holders != self.holders {
            for peer in confirmed { expiries[peer] = now.advanced(by: retention) }
        }
        (self.holders, confirmed) = (holders, hung)
        guard !expiries.isEmpty else { return hung }
        expiries = expiries.filter { now < $0.value && !hung.contains($0.key) }
        return hung.union(expiries.keys)
    }
}
