internal import Crypto
internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// Whether a visitor's password belongs to a hash.
struct PasswordCheck: Hashable, Sendable {
    /// What the visitor says.
    let password: [UInt8]
    /// The hash that it must belong to.
    let hash: PasswordHash
    /// Whether nobody has this name. The comparison runs anyway: its time must not tell which names there are.
    let isUnknownUser: Bool
    /// Who asks.
    let clientAddress: IPAddress
}

/// What becomes of a question.
enum PasswordCheckResult: Hashable, Sendable {
    case correct
    case incorrect
    /// Too many wrong ones have come from there: even a right one has to wait so many seconds.
    case rateLimited(seconds: Int)
    /// Too many others are waiting.
    case busy
}

/// A question with its answer.
struct CompletedPasswordCheck: Hashable, Sendable {
    let check: PasswordCheck
    let result: PasswordCheckResult
}

/// Compares passwords with hashes. That takes a Pi a tenth of a second, so threads of their own do it, few at a time, and what was
/// right is remembered for a while.
final class PasswordVerifier: Sendable {
    typealias Completion = @Sendable (PasswordCheckResult) -> Void
    /// What stands for a question in memory: from it nobody can tell the password.
    private typealias Fingerprint = [UInt8]

    private struct State {
        var failures = AuthFailureLimiter()
        /// Until when each right one is remembered.
        var verified: [Fingerprint: Instant] = [:]
        var queue: [(mark: Fingerprint, question: PasswordCheck)] = []
        var completions: [Fingerprint: [Completion]] = [:]
        var running = 0
        /// Guesses at the passwords of the site's own rules.
        var siteRuleFailures = AuthFailureLimiter()
        /// Wrong ones that these rules have refused: browsers send them again with each request.
        var rejected: Set<Fingerprint> = []
    }

    /// How long a right password is remembered.
    static let cacheLifetime = Duration.seconds(600)
    private static let maxCacheEntries = 1024
    /// So many different questions may wait.
    private static let maxQueueLength = 64
    /// Half of the processors at most: the others serve.
    private static let maxConcurrentChecks = max(1, min(2, System.coreCount / 2))

    private let key = SymmetricKey(size: .bits256)
    private let state = Mutex(State())

    /// What is known without any work; nil if the password must be compared.
    func cachedResult(_ check: PasswordCheck) -> PasswordCheckResult? {
        let fingerprint = fingerprint(check)
        return state.withLock { Self.cachedResult(fingerprint, check.clientAddress, $0) }
    }

    /// Who has guessed too often gets no answer, not even from memory: else there would be a quick way to guess on.
    private static func cachedResult(_ fingerprint: Fingerprint, _ clientAddress: IPAddress, _ state: State)
        -> PasswordCheckResult?
    {
        let now = now
        if let seconds = state.failures.retryAfter(for: clientAddress, at: now) {
            return .rateLimited(seconds: seconds)
        }
        return state.verified[fingerprint].map { now < $0 } ?? false ? .correct : nil
    }

    /// How many seconds this address has to wait before a rule of the site looks at its password; nil if it need not.
    func siteRuleRetryAfter(for clientAddress: IPAddress) -> Int? {
        state.withLock { $0.siteRuleFailures.retryAfter(for: clientAddress, at: Self.now) }
    }

    /// A rule of the site has refused this name with its password.
    func recordSiteRuleFailure(_ userAndPassword: [UInt8], from clientAddress: IPAddress) {
        let fingerprint = Array(HMAC<SHA256>.authenticationCode(for: [2] + userAndPassword, using: key))
        state.withLock { state in
            if state.rejected.count >= Self.maxCacheEntries { state.rejected = [] }
            if state.rejected.insert(fingerprint).inserted {
                state.siteRuleFailures.recordFailure(clientAddress, at: Self.now)
            }
        }
    }

    /// Answers a question, at once or later, on any thread.
    func verify(_ check: PasswordCheck, _ completion: @escaping Completion) {
        let fingerprint = fingerprint(check)
        let result: PasswordCheckResult? = state.withLock { state in
            if let cached = Self.cachedResult(fingerprint, check.clientAddress, state) { return cached }
            // A browser asks for a page's images all at once.
            guard state.completions[fingerprint] == nil else {
                state.completions[fingerprint]?.append(completion)
                return nil
            }
            guard state.queue.count < Self.maxQueueLength else { return .busy }
            // It counts until it turns out to be right: else many could be tried at the same time.
            state.failures.recordFailure(check.clientAddress, at: Self.now)
            state.completions[fingerprint] = [completion]
            state.queue.append((fingerprint, check))
            return nil
        }
        if let result { completion(result) } else { startNextCheck() }
    }

    private func startNextCheck() {
        let next = state.withLock { state -> (mark: Fingerprint, question: PasswordCheck)? in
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
