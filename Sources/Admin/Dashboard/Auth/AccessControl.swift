internal import ClusterState
internal import ControlAPI
internal import Synchronization
public import Wire

/// Checks sessions and tokens against the shared records.
public final class AccessControl: Authenticator {
    let backend: any AccessBackend
    /// Whether the node has caught up with its peers since it started.
    private let hasStarted = Atomic(false)

    private static let pollInterval = Duration.milliseconds(50)
    /// Three seconds are enough if the other nodes respond at all.
    private static let maxPolls = 60

    /// Creates the authenticator.
    public init(backend: any AccessBackend) { self.backend = backend }

    /// Checks a bearer token. A token that isn't valid gets a second chance if records are on their way.
    public func authenticate(_ bearer: String?, from client: IPAddress) async throws(AuthenticationError) -> Principal {
        guard let bearer else { throw .missing }
        if hasStarted.load(ordering: .relaxed), let principal = principal(for: bearer, in: backend.state) {
            return principal
        }
        guard let state = await settledState() else { throw .notReady }
        guard let principal = principal(for: bearer, in: state) else { throw .invalid }
        return principal
    }

    /// Whether a principal's session or token is still valid.
    public func isValid(_ principal: Principal) -> Bool {
        let state = backend.state
        return switch principal.credential {
        case .session(let text): SessionToken(text)?.isValid(in: state.records, time: state.time) ?? false
        case .token(let token): state.records.tokens.contains(token)
        }
    }

    /// Returns the state once the peers have the same records, or after a timeout; nil if the node is still starting.
    func settledState() async -> AccessState? {
        var state = backend.state
        var isStarting: Bool { state.isStarting && !hasStarted.load(ordering: .relaxed) }
        for _ in 0..<Self.maxPolls {
            guard isStarting || state.hasUnsyncedPeers, (try? await Task.sleep(for: Self.pollInterval)) != nil else {
                break
            }
            state = backend.state
        }
        if isStarting { return nil }
        hasStarted.store(true, ordering: .relaxed)
        return state
    }

    /// Makes sure that a session expires, also if the node that opened it has gone before the others heard of it.
    func runSessionClock(for session: SessionToken, records: SharedRecords) {
        if records.lastSessionExpiry < session.expiryHour { backend.runSessionClock(until: session.expiryHour) }
    }

    private func principal(for bearer: String, in state: AccessState) -> Principal? {
        guard let session = SessionToken(bearer) else {
            return TokenSecret.find(TokenSecret.digest(of: bearer), in: state.records.tokens).map {
                Principal(scope: $0.scope, credential: .token($0))
            }
        }
        guard session.isValid(in: state.records, time: state.time) else { return nil }
        runSessionClock(for: session, records: state.records)
        return Principal(scope: session.role.scope, credential: .session(bearer))
    }
}
