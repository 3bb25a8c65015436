internal import Wire

/// A failure or timeout in adding a floating address. The node leaves the address to others until it retries.
struct ClaimFailure: Sendable {
    /// The error message.
    let message: String
    /// Whether the kernel didn't respond in time, and so may still add the address.
    let isTimeout: Bool
    /// The index of the interface that was tried, if there was one.
    let interface: UInt32?
    /// How long this node leaves the address to others. It doubles each time the same error recurs.
    let backoff: Duration
    /// When this node may stand for election again; nil once that time has passed.
    var retryAt: Instant?

    private static let policy = Backoff(from: .seconds(10), to: .seconds(300))

    /// Creates a failure at `now`. `previous` is the last failure, if no claim has succeeded since.
    init(
        _ message: String, isTimeout: Bool = false, on interface: UInt32?, after previous: ClaimFailure?,
        at now: Instant
    ) {
        self.message = message
        self.isTimeout = isTimeout
        self.interface = interface
        if let previous, previous.message == message {
            // A second report of the same attempt doesn't double the backoff, which is already running.
            backoff = previous.retryAt == nil ? Self.policy.delay(after: previous.backoff) : previous.backoff
        } else {
            backoff = Self.policy.initial
        }
        retryAt = now.advanced(by: backoff)
    }
}
