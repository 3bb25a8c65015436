public import Wire

/// Limits how many requests are sent a second time, to another copy.
///
/// When all copies have too much to do, repeating what they didn't answer would give them twice as much.
public struct RepeatBudget: Sendable {
    private var left: Double
    private var counted: UInt64 = 0
    private var refilledAt: Instant

    /// One request in five may be repeated, and ten a second in any case.
    private static let (share, rate) = (0.2, 10.0)
    /// So many that were saved up: what was under way with a copy that dies all at once.
    private static let most = 500.0

    /// Full from the beginning.
    public init(at now: Instant) { (left, refilledAt) = (Self.most, now) }

    /// Takes one out; false if none is left. `requests`: how many there were in all up to now.
    public mutating func take(requests: UInt64, at now: Instant) -> Bool {
        let seconds = Double(refilledAt.duration(to: now).components.seconds)
        left = min(
            Self.most, left + Double(requests > counted ? requests - counted : 0) * Self.share + seconds * Self.rate)
        counted = requests
        if seconds > 0 { refilledAt = now }
        guard left >= 1 else { return false }
        left -= 1
        return true
    }
}
