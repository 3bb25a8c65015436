internal import Wire

/// The reconnect policy of a `LifelineClient`: a burst of fast retries after a disconnect, then exponential backoff.
///
/// A single retry could be lost. While a process exits, its kernel drops SYNs that arrive after its connections close
/// but before its listener does, and TCP would retransmit only after a second.
struct LifelineBackoff {
    /// The timeout of each fast retry, in milliseconds. The sum exceeds the time after which other nodes consider a
    /// silent node dead anyway.
    static let fastRetryTimeouts: [Int] = [4, 8, 16, 32, 64]
    /// The timeout of all other attempts.
    static let connectTimeout = Duration.seconds(3)
    /// A connection that lasts this long counts as stable and resets the backoff.
    static let minStableDuration = Duration.seconds(1)

    /// What to do next.
    enum Step: Hashable {
        /// Connect now, and time out at this instant.
        case connect(until: Instant)
        /// Connect at this instant.
        case wait(until: Instant)
    }

    /// The number of fast retries made; nil outside a burst of fast retries.
    private(set) var fastRetryCount: Int?
    private var backoff = Backoff(from: .milliseconds(100), to: .seconds(5))

    /// Whether fast retries are in progress, so that a refusal directly follows a disconnect.
    var isFastRetrying: Bool { fastRetryCount != nil }

    /// Starts the first attempt, or the next one after a backoff delay.
    mutating func startAttempt(at now: Instant) -> Step { .connect(until: now.advanced(by: Self.connectTimeout)) }

    /// Handles the end of a connection that was established at `connectedAt`.
    mutating func handleDisconnect(connectedAt: Instant, at now: Instant) -> Step {
        if connectedAt.duration(to: now) >= Self.minStableDuration {
            backoff.reset()
            fastRetryCount = 0
        }
        return retryFast(at: now)
    }

    /// Handles an attempt that ended without a definite result.
    mutating func handleTimeout(at now: Instant) -> Step { isFastRetrying ? retryFast(at: now) : backOff(at: now) }

    /// Handles an attempt that was refused or could not be made.
    mutating func handleFailure(at now: Instant) -> Step { backOff(at: now) }

    private mutating func retryFast(at now: Instant) -> Step {
        let count = fastRetryCount ?? 0
        guard count < Self.fastRetryTimeouts.count else { return backOff(at: now) }
        fastRetryCount = count + 1
        return .connect(until: now.advanced(by: .milliseconds(Self.fastRetryTimeouts[count])))
    }

    private mutating func backOff(at now: Instant) -> Step {
        fastRetryCount = nil
        return .wait(until: now.advanced(by: backoff.next()))
    }
}
