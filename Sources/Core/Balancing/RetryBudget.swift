public import Wire

/// A token bucket that limits how many requests are retried on another upstream.
///
/// Without it, retries would double the load when all upstreams are already overloaded.
public struct RetryBudget: Sendable {
    private var tokens: Double
    private var lastRequestCount: UInt64 = 0
    private var refilledAt: Instant

    /// The refill: one retry per five requests, plus ten per second.
    private static let (retryRatio, retriesPerSecond) = (0.2, 10.0)
    /// The burst size, meant to cover the in-flight requests of an upstream that dies suddenly.
    private static let maxTokens = 500.0

    /// Creates a full budget.
    public init(at now: Instant) { (tokens, refilledAt) = (Self.maxTokens, now) }

    /// Takes one retry from the budget; false if none is left. `totalRequests` is the cumulative request count.
    public mutating func acquire(totalRequests: UInt64, at now: Instant) -> Bool {
        let seconds = Double(refilledAt.duration(to: now).components.seconds)
        tokens = min(
            Self.maxTokens,
            tokens + Double(totalRequests > lastRequestCount ? totalRequests - lastRequestCount : 0) * Self.retryRatio
                + seconds * Self.retriesPerSecond)
        lastRequestCount = totalRequests
        if seconds > 0 { refilledAt = now }
        guard tokens >= 1 else { return false }
        tokens -= 1
        return true
    }
}
