internal import Wire

/// Pauses that grow: each twice as long as the one before, up to a longest one, and up to twice of that by chance, so that two
/// who meet once do not meet again and again.
struct BackOff: Hashable, Sendable {
    let first: Duration
    let longest: Duration
    private var count = 0

    init(first: Duration, longest: Duration) {
        self.first = first
        self.longest = longest
    }

    /// The next pause.
    mutating func next(_ random: inout SeededGenerator) -> Duration {
        count = min(count + 1, 30)
        return current(&random)
    }

    /// A pause as long as the last one, or the first.
    func current(_ random: inout SeededGenerator) -> Duration {
        let base = min(longest, first * (1 << max(0, count - 1)))
        return base + .nanoseconds(Int64.random(in: 0...base.wholeNanoseconds, using: &random))
    }

    /// Begins again with the first.
    mutating func reset() { count = 0 }
}
