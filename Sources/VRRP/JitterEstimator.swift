/// Tracks how late the Active node's advertisements have recently been, as a decaying peak.
struct JitterEstimator: Sendable {
    /// After this many punctual advertisements, the peak has decayed to about a third.
    private static let decaySamples = 1024
    /// The peak is capped at this multiple of the base grace period.
    private static let maxGraceMultiplier = 5

    private(set) var peak = Duration.zero

    /// Records an advertisement that arrived `delay` later than expected; a negative delay is on time.
    mutating func record(_ delay: Duration, base baseGracePeriod: Duration) {
        peak = min(max(peak - peak / Self.decaySamples, delay), baseGracePeriod * Self.maxGraceMultiplier)
    }

    /// The grace period: the peak delay, but at least `minimum`. The rest of Active_Down_Interval is the safety margin.
    ///
    /// It is rounded up in steps of half of `minimum`, so Backups with similar measurements still take over in rank
    /// order.
    func gracePeriod(atLeast minimum: Duration) -> Duration {
        var period = minimum
        while period < peak { period += minimum / 2 }
        return period
    }
}
