internal import ClusterState
internal import ControlAPI
internal import Wire

/// Signs in and out, and sets the dashboard's passwords.
public struct PasswordService: Sendable {
    private let access: AccessControl
    private let checker: PasswordChecker
    private var backend: any AccessBackend { access.backend }

    private static let passwordExists = APIError(
        status: 409, code: "password_exists", message: "This cluster has a password already. Sign in with it.")

    /// Creates the service.
    public init(_ access: AccessControl) { (self.access, checker) = (access, PasswordChecker(backend: access.backend)) }

    /// Returns which passwords there are, and whether a browser may set the first one.
    func setupStatus() async -> SetupStatus {
        let settled = await access.settledState()
        let records = (settled ?? backend.state).records
        var status = SetupStatus(
            hasPassword: records.password(.admin) != nil, hasReadOnlyPassword: records.password(.read) != nil)
        if let pairing = backend.pairing, let url = pairing.clusterDashboard {
            (status.clusterDashboard, status.fingerprint) = (url, pairing.fingerprint)
        }
        guard !status.hasPassword else { return status }
        switch settled == nil ? .refused(.notReady) : await decideSetup() {
        case .allowed(let seconds): (status.canSetFirstPassword, status.secondsLeft) = (true, seconds)
        case .refused(let obstacle): (status.reason, status.message) = (obstacle, obstacle.message)
        }
        return status
    }

    /// Sets the admin password of a new cluster, and opens a session.
    func setFirstPassword(_ password: String, from client: IPAddress) async throws(APIError) -> SessionGrant {
        guard try await settledState().records.password(.admin) == nil else { throw Self.passwordExists }
        // Checked twice, so that a closed cluster hashes nothing, and the decision is fresh when it is stored.
        try await requireOpenSetup()
        let hash = try await checker.hash(password)
        try await requireOpenSetup()
        let reply = await backend.execute(.setFirstPassword(hash: hash))
        // Another browser may have done the same on another node. All nodes agree on one winner.
        let state = try await settledState()
        guard let stored = state.records.password(.admin) else { throw Self.failure(reply) }
        guard stored.hash == hash else { throw Self.passwordExists }
        guard reply.ok else { throw Self.failure(reply) }
        backend.recordEvent("The first admin password was set from \(client).", isWarning: false)
        return grant(.admin, password: stored, in: state)
    }

    /// Opens a session with the role that has this password.
    func signIn(_ password: String, from client: IPAddress) async throws(APIError) -> SessionGrant {
        let state = try await settledState()
        guard DashboardRole.allCases.contains(where: { state.records.password($0) != nil }) else {
            throw APIError(status: 409, code: "no_password", message: "This cluster has no password yet.")
        }
        // A command sends only a salted hash, so it can set both passwords to the same text. The lesser role wins then.
        guard let role = try await checker.role(of: password, among: [.read, .admin], in: state, from: client),
            let stored = state.records.password(role)
        else { throw APIError(status: 401, code: "wrong_password", message: "That password is wrong.") }
        let name = role == .admin ? "admin" : "read-only"
        backend.recordEvent("Someone signed in from \(client) with the \(name) password.", isWarning: false)
        return grant(role, password: stored, in: state)
    }

    /// Ends the principal's session on all nodes.
    func signOut(_ principal: Principal?) async throws(APIError) -> ActionResult {
        guard case .session(let text)? = principal?.credential, let session = SessionToken(text) else {
            throw .refused("This is a token, not a session. To end it, revoke it.")
        }
        return try await execute(.signOut(session: session.id, role: session.role, expiry: session.expiryHour))
    }

    /// Replaces the admin password, which ends its sessions, and opens a new one.
    func changeAdminPassword(from current: String, to password: String, client: IPAddress) async throws(APIError)
        -> SessionGrant
    {
        let hash = try await checker.hash(password)
        guard try await checker.role(of: current, among: [.admin], in: settledState(), from: client) != nil else {
            throw APIError(
                status: 403, code: "wrong_password", message: "The current password is wrong. Nothing was changed.")
        }
        try await checker.requireDifferent(password, from: settledState().records.password(.read))
        let result = try await execute(.setPassword(role: .admin, hash: hash))
        let state = try await settledState()
        guard let stored = state.records.password(.admin), stored.hash == hash else {
            throw .refused("Someone else has changed the password at the same time, and theirs counts.")
        }
        var session = grant(.admin, password: stored, in: state)
        session.message = result.message
        return session
    }

    /// Sets the read-only password, or removes it for nil.
    func setReadOnlyPassword(_ password: String?) async throws(APIError) -> ActionResult {
        guard let password else { return try await execute(.setPassword(role: .read, hash: nil)) }
        let hash = try await checker.hash(password)
        try await checker.requireDifferent(password, from: settledState().records.password(.admin))
        return try await execute(.setPassword(role: .read, hash: hash))
    }

    /// Validates and hashes the password of a private page's user.
    func hash(_ password: String) async throws(APIError) -> String { try await checker.hash(password) }

    private func settledState() async throws(APIError) -> AccessState {
        guard let state = await access.settledState() else {
            throw APIError(
                status: 503, code: "not_ready", message: "This node is still starting. Try again in a moment.",
                retryAfter: 2)
        }
        return state
    }

    /// Asks the other nodes only if this one has no objection.
    private func decideSetup() async -> SetupSurvey.Decision {
        if let obstacle = backend.setupObstacle { return .refused(obstacle) }
        return await backend.surveySetup().decision
    }

    private func requireOpenSetup() async throws(APIError) {
        guard case .refused(let obstacle) = await decideSetup() else { return }
        // A password that has just arrived is an obstacle, too.
        if try await settledState().records.password(.admin) != nil { throw Self.passwordExists }
        throw obstacle == .notReady
            ? APIError(status: 503, code: "not_ready", message: obstacle.message, retryAfter: 2)
            : APIError(status: 403, code: "setup_closed", message: obstacle.message)
    }

    private func execute(_ request: AccessRequest) async throws(APIError) -> ActionResult {
        let reply = await backend.execute(request)
        guard reply.ok else { throw Self.failure(reply) }
        return ActionResult(reply)
    }

    private static func failure(_ reply: ControlReply) -> APIError {
        .refused(reply.error ?? "The node couldn't store the change. Try again.")
    }

    private func grant(_ role: DashboardRole, password: DashboardPassword, in state: AccessState) -> SessionGrant {
        let session = SessionToken(
            role: role, id: .random(in: .min ... .max), password: password, records: state.records, time: state.time)
        access.runSessionClock(for: session, records: state.records)
        return SessionGrant(token: session.text, role: role, expiresIn: SessionToken.lifetimeHours * 3600)
    }
}
