public import Wire

/// What was done lately, from a sum that begins at nothing and only grows.
public struct SlidingWindow: Sendable {
    /// Over the last hour, by the minute.
    public static let hour = SlidingWindow(steps: 60, stepSeconds: 60)
    /// Over the last ten seconds.
    public static let recent = SlidingWindow(steps: 10, stepSeconds: 1)

    private let steps: Int64
    private let stepSeconds: Int64
    /// The sum at the beginning of each step in which somebody asked.
    private var samples: [(step: Int64, sum: UpstreamMetrics)] = []

    private init(steps: Int64, stepSeconds: Int64) { (self.steps, self.stepSeconds) = (steps, stepSeconds) }

    /// How far it looks back.
    public var seconds: Int64 { steps * stepSeconds }

    /// What has been added to the sum in that time before `now`. To be asked once in each step.
    public mutating func advance(to sum: UpstreamMetrics, at now: Instant) -> UpstreamMetrics {
        let step = now.nanoseconds / 1_000_000_000 / stepSeconds
        if samples.last?.step != step { samples.append((step, samples.isEmpty ? UpstreamMetrics() : sum)) }
        // The newest one that is old enough is where the time begins.
        if let first = samples.lastIndex(where: { $0.step <= step - steps }) { samples.removeFirst(first) }
        return sum - samples[0].sum
    }
}
