internal import Wire

/// Exponential backoff with jitter. The delay doubles up to `maxDelay`, and a random 0 to 100% is added so that two
/// parties do not collide repeatedly.
struct ExponentialBackoff: Hashable, Sendable {
    let initialDelay: Duration
    let maxDelay: Duration
    private var attempts = 0

    init(initialDelay: Duration, maxDelay: Duration) {
        self.initialDelay = initialDelay
        self.maxDelay = maxDelay
    }

    /// Counts an attempt and returns the delay after it.
    mutating func nextDelay(_ random: inout SeededGenerator) -> Duration {
        attempts = min(attempts + 1, 30)
        return currentDelay(&random)
    }

    /// The delay at the current level, with fresh jitter.
    func currentDelay(_ random: inout SeededGenerator) -> Duration {
        let base = min(maxDelay, initialDelay * (1 << max(0, attempts - 1)))
        return base + .nanoseconds(Int64.random(in: 0...base.wholeNanoseconds, using: &random))
    }

    /// Returns to the initial delay.
    mutating func reset() { attempts = 0 }
}
