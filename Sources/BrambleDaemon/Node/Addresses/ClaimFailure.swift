internal import Wire

/// A floating address that the kernel refused to add, or did not add in time. Others shall have it, until this node tries again.
struct ClaimFailure: Sendable {
    /// What the kernel said.
    let message: String
    /// Whether it said nothing, and may still do it.
    let isTimeout: Bool
    /// The interface on which it was tried, if there was one.
    let interface: UInt32?
    /// How long this node leaves the address to others; longer each time that the same comes back.
    let backoff: Duration
    /// When this node may run for it again; nil while it does.
    var retryAt: Instant?

    static let minBackoff = Duration.seconds(10)
    static let maxBackoff = Duration.seconds(300)

    /// A refusal at `now`; `before` is the one before it, if none of the claims since was granted.
    init(
        _ message: String, isTimeout: Bool = false, on interface: UInt32?, after previous: ClaimFailure?,
        at now: Instant
    ) {
        self.message = message
        self.isTimeout = isTimeout
        self.interface = interface
        if let previous, previous.message == message {
            // Told twice in one stay: the pause has begun already.
            backoff = previous.retryAt == nil ? min(previous.backoff * 2, Self.maxBackoff) : previous.backoff
        } else {
            backoff = Self.minBackoff
        }
        retryAt = now.advanced(by: backoff)
    }
}
