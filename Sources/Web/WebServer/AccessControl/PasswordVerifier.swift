internal import Crypto
internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// A request to verify a client's password against a hash.
struct PasswordCheck: Hashable, Sendable {
    /// The password that the client sent.
    let password: [UInt8]
    /// The hash to verify against.
    let hash: PasswordHash
    /// Whether the user name is unknown. The password is hashed anyway, so that timing doesn't reveal which users
    /// exist.
    let isUnknownUser: Bool
    /// The address that the rate limit applies to.
    let clientAddress: IPAddress
}

/// The outcome of a ``PasswordCheck``.
enum PasswordCheckResult: Hashable, Sendable {
    case correct
    case incorrect
    /// The client's network has failed too often; even a correct password must wait this many seconds.
    case rateLimited(seconds: Int)
    /// The verification queue is full.
    case busy
}

/// A password check with its result.
struct CompletedPasswordCheck: Hashable, Sendable {
    let check: PasswordCheck
    let result: PasswordCheckResult
}

/// Verifies passwords against bcrypt hashes.
///
/// One check takes about 100 ms on a Pi, so checks run on a thread pool with limited concurrency, and correct passwords
/// are cached.
final class PasswordVerifier: Sendable {
    typealias Completion = @Sendable (PasswordCheckResult) -> Void
    /// An HMAC that identifies a check in memory without revealing the password.
    private typealias Fingerprint = [UInt8]

    private struct State {
        var failures = AuthFailureLimiter()
        /// The expiry time of each cached correct password.
        var verified: [Fingerprint: Instant] = [:]
        var queue: [(fingerprint: Fingerprint, check: PasswordCheck)] = []
        var completions: [Fingerprint: [Completion]] = [:]
        var running = 0
        /// Failed attempts at passwords from the site's `_headers` rules.
        var siteRuleFailures = AuthFailureLimiter()
        /// Credentials that those rules have rejected. Browsers resend them with every request, so each counts only
        /// once.
        var rejected: Set<Fingerprint> = []
    }

    /// How long a correct password stays cached.
    static let cacheLifetime = Duration.seconds(600)
    private static let maxCacheEntries = 1024
    /// The maximum number of distinct checks that may wait.
    private static let maxQueueLength = 64
    /// At most half of the cores, so that the others keep serving.
    private static let maxConcurrentChecks = max(1, min(2, System.coreCount / 2))

    private let key = SymmetricKey(size: .bits256)
    private let state = Mutex(State())

    /// The result from the cache or the rate limiter; nil if the password must be hashed.
    func cachedResult(_ check: PasswordCheck) -> PasswordCheckResult? {
        let fingerprint = fingerprint(check)
        return state.withLock { Self.cachedResult(fingerprint, check.clientAddress, $0) }
    }

    /// Consults the rate limit first, so that a blocked client can't use the cache to keep guessing.
    private static func cachedResult(_ fingerprint: Fingerprint, _ clientAddress: IPAddress, _ state: State)
        -> PasswordCheckResult?
    {
        let now = now
        if let seconds = state.failures.retryAfter(for: clientAddress, at: now) {
            return .rateLimited(seconds: seconds)
        }
        return state.verified[fingerprint].map { now < $0 } ?? false ? .correct : nil
    }

    /// The number of seconds this address must wait before trying a `_headers` password again; nil if it isn't blocked.
    func siteRuleRetryAfter(for clientAddress: IPAddress) -> Int? {
        state.withLock { $0.siteRuleFailures.retryAfter(for: clientAddress, at: Self.now) }
    }

    /// Records that a `_headers` rule has rejected these credentials.
    func recordSiteRuleFailure(_ userAndPassword: [UInt8], from clientAddress: IPAddress) {
        let fingerprint = Array(HMAC<SHA256>.authenticationCode(for: [2] + userAndPassword, using: key))
        state.withLock { state in
            if state.rejected.count >= Self.maxCacheEntries { state.rejected = [] }
            if state.rejected.insert(fingerprint).inserted {
                state.siteRuleFailures.recordFailure(clientAddress, at: Self.now)
            }
        }
    }

    /// Verifies a password. `completion` is called either immediately or later, on any thread.
    func verify(_ check: PasswordCheck, _ completion: @escaping Completion) {
        let fingerprint = fingerprint(check)
        let result: PasswordCheckResult? = state.withLock { state in
            if let cached = Self.cachedResult(fingerprint, check.clientAddress, state) { return cached }
            // Join an identical check in progress: a browser requests a page's images all at once.
            guard state.completions[fingerprint] == nil else {
                state.completions[fingerprint]?.append(completion)
                return nil
            }
            guard state.queue.count < Self.maxQueueLength else { return .busy }
            // Count the attempt as failed until it succeeds, so that parallel guesses can't bypass the limit.
            state.failures.recordFailure(check.clientAddress, at: Self.now)
            state.completions[fingerprint] = [completion]
            state.queue.append((fingerprint, check))
            return nil
        }
        if let result { completion(result) } else { startNextCheck() }
    }

    private func startNextCheck() {
        let next = state.withLock { state -> (fingerprint: Fingerprint, check: PasswordCheck)? in
            guard state.running < Self.maxConcurrentChecks, !state.queue.isEmpty else { return nil }
            state.running += 1
            return state.queue.removeFirst()
        }
        guard let (fingerprint, check) = next else { return }
        NIOThreadPool.singleton.submit { _ in
            let isCorrect = check.hash.matches(check.password) && !check.isUnknownUser
            for completion in self.finish(fingerprint, check, isCorrect) {
                completion(isCorrect ? .correct : .incorrect)
            }
            self.startNextCheck()
        }
    }

    /// Records the result of a check, and returns the completions that wait for it.
    private func finish(_ fingerprint: Fingerprint, _ check: PasswordCheck, _ isCorrect: Bool) -> [Completion] {
        state.withLock { state in
            state.running -= 1
            if isCorrect {
                state.failures.revokeFailure(check.clientAddress)
                Self.cache(fingerprint, &state.verified)
            }
            return state.completions.removeValue(forKey: fingerprint) ?? []
        }
    }

    private static func cache(_ fingerprint: Fingerprint, _ verified: inout [Fingerprint: Instant]) {
        let now = now
        if verified.count >= maxCacheEntries { verified = verified.filter { now < $0.value } }
        if verified.count >= maxCacheEntries, let oldest = verified.min(by: { $0.value < $1.value }) {
            verified[oldest.key] = nil
        }
        verified[fingerprint] = now.advanced(by: cacheLifetime)
    }

    private func fingerprint(_ check: PasswordCheck) -> Fingerprint {
        let text = [check.isUnknownUser ? 1 : 0] + Array(check.hash.text.utf8) + [0] + check.password
        return Array(HMAC<SHA256>.authenticationCode(for: text, using: key))
    }

    private static var now: Instant { Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) }
}
