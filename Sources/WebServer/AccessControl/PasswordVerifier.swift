internal import Crypto
internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// Whether a visitor's password belongs to a hash.
struct PasswordQuestion: Hashable, Sendable {
    /// What the visitor says.
    let password: [UInt8]
    /// The hash that it must belong to.
    let hash: PasswordHash
    /// Whether nobody has this name. The comparison runs anyway: its time must not tell which names there are.
    let isHopeless: Bool
    /// Who asks.
    let asker: IPAddress
}

/// What becomes of a question.
enum PasswordVerdict: Hashable, Sendable {
    case right
    case wrong
    /// Too many wrong ones have come from there: even a right one has to wait so many seconds.
    case tooOften(seconds: Int)
    /// Too many others are waiting.
    case busy
}

/// A question with its answer.
struct CheckedPassword: Hashable, Sendable {
    let question: PasswordQuestion
    let verdict: PasswordVerdict
}

/// Compares passwords with hashes. That takes a Pi a tenth of a second, so threads of their own do it, few at a time, and what was
/// right is remembered for a while.
final class PasswordDesk: Sendable {
    typealias Listener = @Sendable (PasswordVerdict) -> Void
    /// What stands for a question in memory: from it nobody can tell the password.
    private typealias Mark = [UInt8]

    private struct State {
        var guesses = GuessLimit()
        /// Until when each right one is remembered.
        var right: [Mark: Instant] = [:]
        var queue: [(mark: Mark, question: PasswordQuestion)] = []
        var listeners: [Mark: [Listener]] = [:]
        var running = 0
        /// Guesses at the passwords of the site's own rules.
        var siteGuesses = GuessLimit()
        /// Wrong ones that these rules have refused: browsers send them again with each request.
        var wrong: Set<Mark> = []
    }

    /// How long a right password is remembered.
    static let memory = Duration.seconds(600)
    private static let mostRemembered = 1024
    /// So many different questions may wait.
    private static let longestQueue = 64
    /// Half of the processors at most: the others serve.
    private static let atOnce = max(1, min(2, System.coreCount / 2))

    private let key = SymmetricKey(size: .bits256)
    private let state = Mutex(State())

    /// What is known without any work; nil if the password must be compared.
    func known(_ question: PasswordQuestion) -> PasswordVerdict? {
        let mark = mark(question)
        return state.withLock { Self.known(mark, question.asker, $0) }
    }

    /// Who has guessed too often gets no answer, not even from memory: else there would be a quick way to guess on.
    private static func known(_ mark: Mark, _ asker: IPAddress, _ state: State) -> PasswordVerdict? {
        let now = now
        if let seconds = state.guesses.pause(of: asker, at: now) { return .tooOften(seconds: seconds) }
        return state.right[mark].map { now < $0 } ?? false ? .right : nil
    }

    /// How many seconds this address has to wait before a rule of the site looks at its password; nil if it need not.
    func pause(of asker: IPAddress) -> Int? { state.withLock { $0.siteGuesses.pause(of: asker, at: Self.now) } }

    /// A rule of the site has refused this name with its password.
    func noteWrong(_ pair: [UInt8], from asker: IPAddress) {
        let mark = Array(HMAC<SHA256>.authenticationCode(for: [2] + pair, using: key))
        state.withLock { state in
            if state.wrong.count >= Self.mostRemembered { state.wrong = [] }
            if state.wrong.insert(mark).inserted { state.siteGuesses.note(asker, at: Self.now) }
        }
    }

    /// Answers a question, at once or later, on any thread.
    func ask(_ question: PasswordQuestion, _ answer: @escaping Listener) {
        let mark = mark(question)
        let verdict: PasswordVerdict? = state.withLock { state in
            if let known = Self.known(mark, question.asker, state) { return known }
            // A browser asks for a page's images all at once.
            guard state.listeners[mark] == nil else {
                state.listeners[mark]?.append(answer)
                return nil
            }
            guard state.queue.count < Self.longestQueue else { return .busy }
            // It counts until it turns out to be right: else many could be tried at the same time.
            state.guesses.note(question.asker, at: Self.now)
            state.listeners[mark] = [answer]
            state.queue.append((mark, question))
            return nil
        }
        if let verdict { answer(verdict) } else { work() }
    }

    private func work() {
        let next = state.withLock { state -> (mark: Mark, question: PasswordQuestion)? in
            guard state.running < Self.atOnce, !state.queue.isEmpty else { return nil }
            state.running += 1
            return state.queue.removeFirst()
        }
        guard let (mark, question) = next else { return }
        NIOThreadPool.singleton.submit { _ in
            let isRight = question.hash.isOf(question.password) && !question.isHopeless
            for listener in self.finish(mark, question, isRight) { listener(isRight ? .right : .wrong) }
            self.work()
        }
    }

    private func finish(_ mark: Mark, _ question: PasswordQuestion, _ isRight: Bool) -> [Listener] {
        state.withLock { state in
            state.running -= 1
            if isRight {
                state.guesses.takeBack(question.asker)
                Self.remember(mark, &state.right)
            }
            return state.listeners.removeValue(forKey: mark) ?? []
        }
    }

    private static func remember(_ mark: Mark, _ right: inout [Mark: Instant]) {
        let now = now
        if right.count >= mostRemembered { right = right.filter { now < $0.value } }
        if right.count >= mostRemembered, let oldest = right.min(by: { $0.value < $1.value }) {
            right[oldest.key] = nil
        }
        right[mark] = now.advanced(by: memory)
    }

    private func mark(_ question: PasswordQuestion) -> Mark {
        let text = [question.isHopeless ? 1 : 0] + Array(question.hash.text.utf8) + [0] + question.password
        return Array(HMAC<SHA256>.authenticationCode(for: text, using: key))
    }

    private static var now: Instant { Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) }
}
