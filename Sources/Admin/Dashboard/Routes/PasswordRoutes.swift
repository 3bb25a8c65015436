internal import ControlAPI

/// Changing the admin password and the read-only password.
enum PasswordRoutes {
    static let all: [Route] = [
        Route(
            .put, "/api/passwords/admin", scope: .admin,
            summary: "Changes the admin password, ends its sessions, and returns a new one.",
            body: PasswordChange.self, returns: SessionGrant.self
        ) { call, body in
            try await call.passwords.changeAdminPassword(
                from: body.currentPassword, to: body.password, client: call.clientAddress)
        },
        Route(
            .put, "/api/passwords/read-only", scope: .admin,
            summary: "Sets the read-only password, and ends its sessions.", body: PasswordBody.self,
            returns: ActionResult.self
        ) { call, body in
            try await call.passwords.setReadOnlyPassword(body.password)
        },
        Route(
            .delete, "/api/passwords/read-only", scope: .admin,
            summary: "Removes the read-only password, and ends its sessions.", returns: ActionResult.self
        ) { call in
            try await call.passwords.setReadOnlyPassword(nil)
        },
    ]
}

/// A request for a new admin password.
struct PasswordChange: Codable, Sendable {
    var currentPassword: String
    var password: String

    enum CodingKeys: String, CodingKey {
        case password
        case currentPassword = "current_password"
    }
}
