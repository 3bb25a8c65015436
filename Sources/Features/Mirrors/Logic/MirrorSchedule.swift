/// Decides how long a mirror waits after a sync, if nothing is published meanwhile.
public struct MirrorSchedule: Sendable {
    private static let firstRetryDelay = Duration.seconds(2)
    private static let maxRetryDelay = Duration.seconds(300)
    private static let followUpDelay = Duration.seconds(90)

    private let interval: Duration
    private var retryDelay = firstRetryDelay
    /// Whether a write of a former worker, or one that has timed out, may still arrive at the bucket.
    private var mayHaveLateWrites = true

    /// Creates the schedule of a new worker.
    public init(interval: Duration) { self.interval = interval }

    /// Returns the delay after a sync that succeeded.
    public mutating func delayAfterSuccess() -> Duration {
        defer { (retryDelay, mayHaveLateWrites) = (Self.firstRetryDelay, false) }
        return mayHaveLateWrites ? min(interval, Self.followUpDelay) : interval
    }

    /// Returns the delay after a sync that failed. It doubles each time.
    public mutating func delayAfterFailure() -> Duration {
        defer { (retryDelay, mayHaveLateWrites) = (min(retryDelay * 2, Self.maxRetryDelay), true) }
        return min(interval, retryDelay)
    }
}
