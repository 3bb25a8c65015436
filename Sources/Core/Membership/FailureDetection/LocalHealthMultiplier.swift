/// The local health multiplier (Lifeguard §IV-A): slows probing while failures may be the local node's fault.
struct LocalHealthMultiplier: Sendable, Equatable {
    /// 0 when healthy, up to `maxScore`.
    private(set) var score = 0
    let maxScore: Int

    init(maxScore: Int) { self.maxScore = max(0, maxScore) }

    /// Raises the score after a failure that may be the local node's fault.
    mutating func increment(by amount: Int = 1) { score = min(maxScore, score + max(0, amount)) }

    /// Lowers the score after a success.
    mutating func decrement() { score = max(0, score - 1) }

    /// Returns `timeout` multiplied by the score plus one.
    func scale(_ timeout: Duration) -> Duration { timeout * (score + 1) }
}
