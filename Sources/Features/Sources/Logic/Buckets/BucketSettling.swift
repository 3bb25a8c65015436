public import Wire

/// Tells when another program has stopped writing to a bucket: when two listings a minute apart are identical.
public struct BucketSettling: Sendable {
    /// How long a listing must stay the same.
    public static let period = Duration.seconds(60)

    private var last: (version: String, since: Instant)?

    /// Creates the state before the first listing.
    public init() {}

    /// Records a listing, and returns how long it still has to stay the same; nil if it has settled.
    public mutating func remainingTime(after version: String, at now: Instant) -> Duration? {
        let since = last.flatMap { $0.version == version ? $0.since : nil } ?? now
        last = (version, since)
        let remaining = Self.period - since.duration(to: now)
        return remaining > .zero ? remaining : nil
    }
}
