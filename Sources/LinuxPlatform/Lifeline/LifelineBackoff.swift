internal import Wire

/// When a lifeline is tried again, and what a refusal means.
///
/// Right after the end of a connection a few attempts follow each other closely. One alone could get lost: while a
/// process dies, its kernel drops what comes between the end of its connections and that of its listener, and TCP would
/// ask again only after a second. From then on there is a back-off.
struct LifelineBackoff {
    /// For how long each of the close attempts is given a chance (milliseconds). The sum is more than a machine
    /// is silent until the others conclude that it is gone; after that nobody needs to know.
    static let fastRetryTimeouts: [Int] = [4, 8, 16, 32, 64]
    /// For how long any other attempt is given a chance.
    static let connectTimeout = Duration.seconds(3)
    static let initialDelay = Duration.milliseconds(100)
    static let maxDelay = Duration.seconds(5)
    /// A connection that stood for so long has come to stay.
    static let minStableDuration = Duration.seconds(1)

    /// What to do next.
    enum Step: Hashable {
        /// Try now, and give it up at this instant.
        case connect(until: Instant)
        /// Try at this instant.
        case wait(until: Instant)
    }

    /// How many of the close attempts have been made; nil while they are not under way.
    private(set) var fastRetryCount: Int?
    private var delay = initialDelay

    /// Whether a refusal now follows the end of a connection.
    var isFastRetrying: Bool { fastRetryCount != nil }

    /// The first attempt, or the next one after a pause.
    mutating func startAttempt(at now: Instant) -> Step { .connect(until: now.advanced(by: Self.connectTimeout)) }

    /// A connection that was established at `since` has ended.
    mutating func handleDisconnect(connectedAt: Instant, at now: Instant) -> Step {
        if connectedAt.duration(to: now) >= Self.minStableDuration {
            delay = Self.initialDelay
            fastRetryCount = 0
        }
        return retryFast(at: now)
    }

    /// An attempt was given up.
    mutating func handleTimeout(at now: Instant) -> Step { isFastRetrying ? retryFast(at: now) : backOff(at: now) }

    /// An attempt was refused, or there was no way for it.
    mutating func handleFailure(at now: Instant) -> Step { backOff(at: now) }

    private mutating func retryFast(at now: Instant) -> Step {
        let count = fastRetryCount ?? 0
        guard count < Self.fastRetryTimeouts.count else { return backOff(at: now) }
        fastRetryCount = count + 1
        return .connect(until: now.advanced(by: .milliseconds(Self.fastRetryTimeouts[count])))
    }

    private mutating func backOff(at now: Instant) -> Step {
        fastRetryCount = nil
        defer { delay = min(delay * 2, Self.maxDelay) }
        return .wait(until: now.advanced(by: delay))
    }
}
