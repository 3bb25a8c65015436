/// The local health multiplier (Lifeguard §IV-A): how far we have to doubt ourselves rather than others. 0 is healthy.
struct LocalHealthMultiplier: Sendable, Equatable {
    private(set) var score = 0
    let maxScore: Int

    init(maxScore: Int) { self.maxScore = max(0, maxScore) }

    /// Something went wrong that may be our own fault.
    mutating func increment(by amount: Int = 1) { score = min(maxScore, score + max(0, amount)) }

    /// Something worked.
    mutating func decrement() { score = max(0, score - 1) }

    /// A timeout, stretched while we doubt ourselves.
    func scale(_ timeout: Duration) -> Duration { timeout * (score + 1) }
}
