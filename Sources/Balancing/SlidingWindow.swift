public import Wire

/// What was done lately, from a sum that begins at nothing and only grows.
public struct SlidingSum: Sendable {
    /// Over the last hour, by the minute.
    public static let hour = SlidingSum(steps: 60, stepSeconds: 60)
    /// Over the last ten seconds.
    public static let recent = SlidingSum(steps: 10, stepSeconds: 1)

    private let steps: Int64
    private let stepSeconds: Int64
    /// The sum at the beginning of each step in which somebody asked.
    private var marks: [(step: Int64, sum: CopyNumbers)] = []

    private init(steps: Int64, stepSeconds: Int64) { (self.steps, self.stepSeconds) = (steps, stepSeconds) }

    /// How far it looks back.
    public var seconds: Int64 { steps * stepSeconds }

    /// What has been added to the sum in that time before `now`. To be asked once in each step.
    public mutating func numbers(upTo sum: CopyNumbers, at now: Instant) -> CopyNumbers {
        let step = now.nanoseconds / 1_000_000_000 / stepSeconds
        if marks.last?.step != step { marks.append((step, marks.isEmpty ? CopyNumbers() : sum)) }
        // The newest one that is old enough is where the time begins.
        if let first = marks.lastIndex(where: { $0.step <= step - steps }) { marks.removeFirst(first) }
        return sum - marks[0].sum
    }
}
