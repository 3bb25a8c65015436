internal import Wire

/// Keeps a home's calls within its share of the provider's rate limit, and backs off after errors.
///
/// Cloudflare allows an account 1200 requests in five minutes, and Route 53 five a second. The owner gets 1.2 requests
/// a second and all standbys together 1.6, each with a burst of 40: at most 1160 in five minutes for eight homes.
struct CallPacer: Sendable {
    private static let burst = 40.0
    /// Routine calls leave this many tokens for a takeover.
    private static let reserve = 16.0

    private let standbyCount: Int
    private var tokens = Self.burst
    private var refilledAt: Instant
    private var lastRoutineCallAt: Instant?
    private var pausedUntil: Instant
    private var lastError: ProviderResult?
    private var didLastCallSucceed = true
    /// The number of errors since the home last had nothing left to do.
    private(set) var errorCount = 0
    /// Until when the owner may have been unable to answer a challenge, as the provider had trouble.
    private(set) var troubleUntil: Instant

    init(homeCount: Int, now: Instant) {
        standbyCount = max(homeCount - 1, 0)
        (refilledAt, pausedUntil, troubleUntil) = (now, now, now)
    }

    /// Why calls keep failing; nil if they don't.
    var problem: String? {
        switch lastError {
        case .badCredentials(let reason): reason
        case .failed(let reason) where errorCount >= 3: reason
        case .throttled(let delay) where errorCount >= 3 || delay >= .seconds(60):
            "the DNS provider says that there are too many requests"
        default: nil
        }
    }

    /// Whether a call may start now. If so, it is counted.
    mutating func admit(_ call: ProviderCall, isUrgent: Bool, isOwner: Bool, at now: Instant) -> Bool {
        let rate = isOwner ? 1.2 : min(1.2, 1.6 / Double(max(standbyCount, 1)))
        tokens = min(Self.burst, tokens + rate * (refilledAt.duration(to: now) / .seconds(1)))
        refilledAt = now
        guard now >= pausedUntil, tokens >= Double(call.cost) + (isUrgent ? 0 : Self.reserve) else { return false }
        // All homes start at the same moment after a change of the settings.
        let spacing = Duration.milliseconds(600) * (standbyCount - 1)
        if !isUrgent, let lastRoutineCallAt, lastRoutineCallAt.duration(to: now) < spacing { return false }
        tokens -= Double(call.cost)
        if !isUrgent { lastRoutineCallAt = now }
        return true
    }

    /// Takes note of a call's result, and pauses after an error.
    mutating func finish(_ result: ProviderResult, at now: Instant, using random: inout SeededGenerator) {
        let backoff =
            Backoff(from: .seconds(1), to: .seconds(64)).delay(doublings: errorCount)
            * Double.random(in: 0.5...1, using: &random)
        let pause: Duration
        switch result {
        case .texts, .addresses, .done, .conflict, .refused:
            didLastCallSucceed = true
            return
        // An owner must be back in time to answer a challenge.
        case .failed: pause = standbyCount > 0 ? min(backoff, .seconds(6)) : backoff
        case .throttled(let delay): pause = max(min(delay, .seconds(3600)), min(backoff, .seconds(30)))
        case .badCredentials: pause = backoff * 5
        }
        (lastError, errorCount, didLastCallSucceed) = (result, errorCount + 1, false)
        pausedUntil = now.advanced(by: pause)
        if errorCount > 1 || pause > FailoverTiming.ownerPollInterval {
            troubleUntil = pausedUntil.advanced(by: pause > .seconds(6) ? min(pause, .seconds(30)) : .zero)
        }
    }

    /// Forgets the errors once the urgent work is done. Successful reads between failing writes don't count.
    mutating func noteIdle() { if didLastCallSucceed { forgetErrors() } }

    /// Starts the backoff anew.
    mutating func forgetErrors() { (lastError, errorCount) = (nil, 0) }
}
