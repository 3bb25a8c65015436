internal import Wire

/// Pauses that grow: each twice as long as the one before, up to a longest one, and up to twice of that by chance, so that two
/// who meet once do not meet again and again.
struct ExponentialBackoff: Hashable, Sendable {
    let initialDelay: Duration
    let maxDelay: Duration
    private var attempts = 0

    init(initialDelay: Duration, maxDelay: Duration) {
        self.initialDelay = initialDelay
        self.maxDelay = maxDelay
    }

    /// The next pause.
    mutating func nextDelay(_ random: inout SeededGenerator) -> Duration {
        attempts = min(attempts + 1, 30)
        return currentDelay(&random)
    }

    /// A pause as long as the last one, or the first.
    func currentDelay(_ random: inout SeededGenerator) -> Duration {
        let base = min(maxDelay, initialDelay * (1 << max(0, attempts - 1)))
        return base + .nanoseconds(Int64.random(in: 0...base.wholeNanoseconds, using: &random))
    }

    /// Begins again with the first.
    mutating func reset() { attempts = 0 }
}
