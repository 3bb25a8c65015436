/// How late the Active node's advertisements were in the last while: the greatest lateness, which fades.
struct JitterEstimator: Sendable {
    /// After so many advertisements in time, a third of it is left.
    private static let decaySamples = 1024
    /// No more is remembered than so many times what is allowed for anyhow.
    private static let maxGraceMultiplier = 5

    private(set) var peak = Duration.zero

    /// An advertisement came so much later than expected; in time if negative.
    mutating func record(_ delay: Duration, base baseGracePeriod: Duration) {
        peak = min(max(peak - peak / Self.decaySamples, delay), baseGracePeriod * Self.maxGraceMultiplier)
    }

    /// What to allow for: what was seen, and this at least. The rest of Active_Down is the margin. In steps of a half of
    /// it, so that Backups that saw nearly the same go on taking their turns by rank.
    func gracePeriod(atLeast minimum: Duration) -> Duration {
        var period = minimum
        while period < peak { period += minimum / 2 }
        return period
    }
}
