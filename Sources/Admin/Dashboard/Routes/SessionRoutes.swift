internal import ClusterState
internal import ControlAPI

/// The first password, signing in and signing out.
enum SessionRoutes {
    static let all: [Route] = [
        Route(
            .get, "/api/setup", scope: .public,
            summary: "Tells whether there is a password, and whether a browser may set the first one.",
            returns: SetupStatus.self
        ) { call in
            try await call.passwords.setupStatus()
        },
        Route(
            .post, "/api/setup", scope: .public, summary: "Sets the admin password of a new cluster, and signs in.",
            body: PasswordBody.self, returns: SessionGrant.self
        ) { call, body in
            try await call.passwords.setFirstPassword(body.password, from: call.clientAddress)
        },
        Route(
            .post, "/api/session", scope: .public, summary: "Signs in with the admin or the read-only password.",
            body: PasswordBody.self, returns: SessionGrant.self
        ) { call, body in
            try await call.passwords.signIn(body.password, from: call.clientAddress)
        },
        Route(.get, "/api/session", scope: .read, summary: "Returns the caller's role.", returns: SessionInfo.self) {
            SessionInfo(role: $0.principal?.isAdmin == true ? .admin : .read)
        },
        Route(.delete, "/api/session", scope: .read, summary: "Signs out, on all nodes.", returns: ActionResult.self) {
            try await $0.passwords.signOut($0.principal)
        },
    ]
}

/// A request with a password.
struct PasswordBody: Codable, Sendable {
    var password: String
}

/// A new session.
struct SessionGrant: Codable, Hashable, Sendable {
    /// The bearer token.
    var token: String
    var role: DashboardRole
    /// The seconds until the session expires.
    var expiresIn: UInt64
    /// After a change of the password: which nodes have it.
    var message: String?

    enum CodingKeys: String, CodingKey {
        case token, role, message
        case expiresIn = "expires_in"
    }
}

/// The caller's session.
struct SessionInfo: Codable, Hashable, Sendable {
    var role: DashboardRole
}

/// Which passwords there are, and whether a browser may set the first one.
struct SetupStatus: Codable, Hashable, Sendable {
    var hasPassword: Bool
    var hasReadOnlyPassword: Bool
    var canSetFirstPassword = false
    /// For how long it may still be set.
    var secondsLeft: UInt64?
    /// Why it may not be set, if there is no admin password.
    var reason: SetupObstacle?
    /// The reason for people, with what to do.
    var message: String?
    /// The URL of the dashboard of the cluster that this node asks to join.
    var clusterDashboard: String?
    /// The fingerprint with which it asks.
    var fingerprint: String?

    enum CodingKeys: String, CodingKey {
        case reason, message, fingerprint
        case clusterDashboard = "cluster_dashboard"
        case hasPassword = "has_password"
        case hasReadOnlyPassword = "has_read_only_password"
        case canSetFirstPassword = "can_set_first_password"
        case secondsLeft = "seconds_left"
    }
}

extension Call {
    /// The service behind the routes for sessions and passwords.
    var passwords: PasswordService {
        get throws(APIError) {
            guard let passwords = backend.passwords else { throw .unavailable("This node can't check passwords.") }
            return passwords
        }
    }
}
