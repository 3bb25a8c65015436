/// Tracks how late a peer's periodic messages have recently been.
public struct JitterEstimator: Sendable {
    /// After this many punctual messages, the peak has decayed to about a third.
    private static let decaySamples = 1024
    /// The peak is capped at this multiple of the base grace period.
    private static let maxGraceMultiplier = 5
    /// How many punctual messages in a row make a link steady: at first, and after one that was late or lost.
    private static let steadySamples = (initial: 50, afterDelay: 500)

    /// The longest recent delay, as a decaying peak.
    private(set) var peak = Duration.zero
    private var samplesUntilSteady = steadySamples.initial

    /// Creates an estimator without samples.
    public init() {}

    /// Whether no recent message was lost or half an interval late. Only then is a short silence evidence of a failure.
    public var isSteady: Bool { samplesUntilSteady == 0 }

    /// Records a message that arrived `delay` later than expected; a negative delay is on time.
    public mutating func record(_ delay: Duration, interval: Duration, base baseGracePeriod: Duration) {
        peak = min(max(peak - peak / Self.decaySamples, delay), baseGracePeriod * Self.maxGraceMultiplier)
        samplesUntilSteady = delay < interval / 2 ? max(0, samplesUntilSteady - 1) : Self.steadySamples.afterDelay
    }

    /// The grace period: the peak delay, but at least `minimum`. The rest of Active_Down_Interval is the safety margin.
    ///
    /// It is rounded up in steps of half of `minimum`, so Backups with similar measurements still take over in rank
    /// order.
    public func gracePeriod(atLeast minimum: Duration) -> Duration {
        var period = minimum
        while period < peak { period += minimum / 2 }
        return period
    }
}
