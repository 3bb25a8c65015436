/// Exponential backoff: a delay that doubles with each retry, up to a limit.
///
/// Use ``next()`` and ``reset()``, or one of the `delay` methods if the caller already stores a count or a delay.
public struct Backoff: Hashable, Sendable {
    /// The first delay.
    public let initial: Duration
    /// The longest delay, before jitter.
    public let limit: Duration
    /// The delay that ``next()`` returned last; nil at first and after a reset.
    public private(set) var last: Duration?
    /// The last delay, or the first one if there was no retry yet.
    public var current: Duration { last ?? initial }

    /// Creates a backoff. Neither duration may be negative, and `initial` is capped at `limit`.
    public init(from initial: Duration, to limit: Duration) {
        (self.initial, self.limit) = (min(initial, limit), limit)
    }

    /// Returns the delay that follows `previous`, or the first delay for nil.
    public func delay(after previous: Duration?) -> Duration {
        previous.map { $0 > limit - $0 ? limit : $0 + $0 } ?? initial
    }

    /// Returns the first delay, doubled this many times. A negative count is treated as 0.
    public func delay(doublings: Int) -> Duration {
        // A duration has 128 bits, so more doublings change nothing.
        (0..<min(max(doublings, 0), 128)).reduce(initial) { previous, _ in delay(after: previous) }
    }

    /// Counts a retry and returns the delay before it.
    public mutating func next() -> Duration {
        last = delay(after: last)
        return current
    }

    /// Returns to the first delay.
    public mutating func reset() { last = nil }
}

extension Duration {
    /// Returns this duration plus a random 0 to 100% of it, so that two parties don't collide repeatedly.
    public func addingJitter(using random: inout SeededGenerator) -> Duration {
        self + .nanoseconds(Int64.random(in: 0...wholeNanoseconds, using: &random))
    }
}
