internal import Wire

/// Decides how long a mirror waits after a sync, if nothing is published meanwhile.
struct MirrorSchedule: Sendable {
    private static let followUpDelay = Duration.seconds(90)

    private let interval: Duration
    private var backoff = Backoff(from: .seconds(2), to: .seconds(300))
    /// Whether a write of a former worker, or one that has timed out, may still arrive at the bucket.
    private var mayHaveLateWrites = true

    /// Creates the schedule of a new worker.
    init(interval: Duration) { self.interval = interval }

    /// Returns the delay after a sync that succeeded.
    mutating func delayAfterSuccess() -> Duration {
        backoff.reset()
        defer { mayHaveLateWrites = false }
        return mayHaveLateWrites ? min(interval, Self.followUpDelay) : interval
    }

    /// Returns the delay after a sync that failed. It doubles each time.
    mutating func delayAfterFailure() -> Duration {
        mayHaveLateWrites = true
        return min(interval, backoff.next())
    }
}
