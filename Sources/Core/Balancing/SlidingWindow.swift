public import Wire

/// Computes the increase of cumulative metrics, which start at zero, over a sliding time window.
public struct SlidingWindow: Sendable {
    /// A window of one hour, in steps of a minute.
    public static let hour = SlidingWindow(steps: 60, stepSeconds: 60)
    /// A window of ten seconds, in steps of a second.
    public static let recent = SlidingWindow(steps: 10, stepSeconds: 1)

    private let steps: Int64
    private let stepSeconds: Int64
    /// The cumulative metrics at the first call in each step.
    private var samples: [(step: Int64, sum: UpstreamMetrics)] = []

    private init(steps: Int64, stepSeconds: Int64) { (self.steps, self.stepSeconds) = (steps, stepSeconds) }

    /// The length of the window in seconds.
    public var seconds: Int64 { steps * stepSeconds }

    /// Samples the cumulative `sum`, and returns its increase within the window that ends at `now`. Call once per step.
    public mutating func advance(to sum: UpstreamMetrics, at now: Instant) -> UpstreamMetrics {
        let step = now.nanoseconds / 1_000_000_000 / stepSeconds
        if samples.last?.step != step { samples.append((step, samples.isEmpty ? UpstreamMetrics() : sum)) }
        // The window starts at the newest sample that is old enough.
        if let first = samples.lastIndex(where: { $0.step <= step - steps }) { samples.removeFirst(first) }
        return sum - samples[0].sum
    }
}
