public import Wire

/// Limits how many requests are sent a second time, to another copy.
///
/// When all copies have too much to do, repeating what they didn't answer would give them twice as much.
public struct RetryBudget: Sendable {
    private var tokens: Double
    private var lastRequestCount: UInt64 = 0
    private var refilledAt: Instant

    /// One request in five may be repeated, and ten a second in any case.
    private static let (retryRatio, retriesPerSecond) = (0.2, 10.0)
    /// So many that were saved up: what was under way with a copy that dies all at once.
    private static let maxTokens = 500.0

    /// Full from the beginning.
    public init(at now: Instant) { (tokens, refilledAt) = (Self.maxTokens, now) }

    /// Takes one out; false if none is left. `requests`: how many there were in all up to now.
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
