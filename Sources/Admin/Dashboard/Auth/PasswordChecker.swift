internal import ClusterState
internal import ControlAPI
internal import Settings
internal import Synchronization
internal import Wire

/// Hashes and verifies passwords off the event loops, within the limits on guesses.
final class PasswordChecker: Sendable {
    private struct Limits {
        /// The admin password at which the guesses were aimed. A new one lifts the limits.
        var target: DashboardPassword?
        var ipv4 = GuessLimiter()
        var ipv6 = GuessLimiter()

        subscript(address: IPAddress) -> GuessLimiter {
            get { address.isIPv4 ? ipv4 : ipv6 }
            set { if address.isIPv4 { ipv4 = newValue } else { ipv6 = newValue } }
        }
    }

    private let backend: any AccessBackend
    private let queue = HashQueue()
    private let limits = Mutex(Limits())

    private static let busy = APIError(
        status: 503, code: "not_ready", message: "Too many passwords are being checked. Try again in a moment.",
        retryAfter: 2)

    init(backend: any AccessBackend) { self.backend = backend }

    /// Validates and hashes a new password.
    func hash(_ password: String) async throws(APIError) -> String {
        if let problem = PasswordRule.problem(with: password) {
            throw APIError(status: 422, code: "invalid_password", message: problem)
        }
        guard let result = await queue.run({ [backend] in backend.hash(password) }) else { throw Self.busy }
        guard let result else { throw .unavailable("This node can't hash passwords. Install libcrypt1 on it.") }
        return result
    }

    /// Throws if a new password is the other role's.
    func requireDifferent(_ password: String, from other: DashboardPassword?) async throws(APIError) {
        guard let hash = other?.hash else { return }
        guard let isSame = await queue.run({ [backend] in backend.matches(password, hash: hash) }) else {
            throw Self.busy
        }
        guard isSame else { return }
        throw APIError(
            status: 422, code: "invalid_password",
            message: "The admin password and the read-only password must be different. Nothing was changed.")
    }

    /// Returns the first of the roles that has this password; nil if none has.
    func role(of password: String, among roles: [DashboardRole], in state: AccessState, from client: IPAddress)
        async throws(APIError) -> DashboardRole?
    {
        let target = state.records.password(.admin)
        let wait = limits.withLock { limits in
            if limits.target != target { limits = Limits(target: target) }
            return limits[client].beginGuess(from: client, at: state.now)
        }
        if let wait { throw Self.tooManyGuesses(wait) }
        // bcrypt would ignore the end of a longer password.
        let candidates = password.utf8.count <= PasswordRule.maxByteCount ? roles : []
        // A password from admin-password.txt is stored trimmed, but may be typed as it was written.
        let spellings = password == password.trimmed ? [password] : [password, password.trimmed]
        let attempts = spellings.flatMap { text in candidates.map { (role: $0, text: text) } }
        let result = await queue.run { [backend] in
            attempts.first { role, text in
                state.records.password(role)?.hash.map { backend.matches(text, hash: $0) } ?? false
            }?.role
        }
        let isWrong = result == .some(nil)
        let failures = limits.withLock { limits in
            if !isWrong { limits[client].refundGuess(from: client) }
            if result == .admin { limits[client].forget(client) }
            return limits[client].failures(of: client)
        }
        if isWrong, failures == GuessLimiter.freeFailures {
            backend.recordEvent("\(client) has tried \(failures) wrong passwords, and must wait.", isWarning: true)
        }
        guard let result else { throw Self.busy }
        return result
    }

    private static func tooManyGuesses(_ wait: Duration) -> APIError {
        let seconds = Int(wait.components.seconds) + 1
        let time =
            seconds < 120 ? HumanFormat.count(seconds, "second") : HumanFormat.count((seconds + 59) / 60, "minute")
        return APIError(
            status: 429, code: "too_many_guesses",
            message: "There were too many wrong passwords. Try again in \(time).", retryAfter: seconds)
    }
}
