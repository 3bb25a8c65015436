package import ControlAPI

/// The cluster's settings, their history, and the cards' SSH keys.
enum SettingsRoutes {
    struct History: Codable, Sendable {
        var changes: [SettingsHistoryEntry]
    }

    struct KeptChange: Codable, Sendable {
        /// The change's ID; nil for the latest one that waits.
        var change: String?
    }

    struct PrivatePageUser: Codable, Sendable {
        var path: String
        var user: String
        var password: String
    }

    struct SSHKeyList: Codable, Sendable {
        var keys: [SSHKeyStatus]
    }

    struct NewSSHKeys: Codable, Sendable {
        /// Public keys, one on each line.
        var keys: String
    }

    static let all: [Route] = [
        Route(
            .get, "/api/settings", scope: .admin,
            summary: "Returns all settings with their types, defaults, help and values. Secrets are masked.",
            returns: SettingsTable.self
        ) { call in
            try await call.send(SettingsRequest.table, for: \.settingsTable)
        },
        Route(
            .patch, "/api/settings", scope: .admin,
            summary: "Makes one change from edits, TOML or an undo. One that could lock you out must be kept in time.",
            body: SettingsUpdate.self, maxBodySize: 3 << 20, returns: SettingsChangeReport.self
        ) { call, update in
            try await call.change(.update(update))
        },
        Route(
            .post, "/api/settings/keep", scope: .admin, summary: "Keeps a change that would otherwise be undone.",
            body: KeptChange.self, returns: SettingsChangeReport.self
        ) { call, body in
            try await call.change(.keep(change: body.change))
        },
        Route(
            .post, "/api/settings/confirm", scope: .admin,
            summary: "Confirms that what is missing from this node's bramble.toml, such as private pages, is to go.",
            returns: SettingsChangeReport.self
        ) { call in
            try await call.change(.confirm)
        },
        Route(
            .get, "/api/settings/history", scope: .admin, summary: "Returns the latest changes, newest first.",
            returns: History.self
        ) { call in
            History(changes: try await call.send(SettingsRequest.history, for: \.history))
        },
        Route(
            .get, "/api/settings/diff", scope: .admin, summary: "Returns what a change did, or what has changed since.",
            query: [
                .init("change", .string, "The change's ID. Default: the latest."),
                .init("until", .string, "A second change, to compare the settings after each of the two."),
            ], returns: SettingsChangeReport.self
        ) { call in
            try await call.change(.diff(change: call.string("change"), until: call.string("until")))
        },
        Route(
            .put, "/api/private-pages/users", scope: .admin,
            summary: "Makes a path private, and sets the password of one of its users.", body: PrivatePageUser.self,
            returns: SettingsChangeReport.self, handler: protect),
        Route(.get, "/api/ssh-keys", scope: .admin, summary: "Returns the cards' SSH keys.", returns: SSHKeyList.self) {
            call in
            SSHKeyList(keys: try await call.send(SettingsRequest.sshKeys, for: \.sshKeys))
        },
        Route(
            .post, "/api/ssh-keys", scope: .admin, summary: "Lets public keys log in as root on all cards.",
            body: NewSSHKeys.self, maxBodySize: 64 << 10, returns: SettingsChangeReport.self
        ) { call, body in
            try await call.change(.addSSHKeys(body.keys))
        },
        Route(
            .delete, "/api/ssh-keys", scope: .admin, summary: "Removes an SSH key from all cards.",
            query: [
                .init("fingerprint", .string, "The key's fingerprint or comment."),
                .init("force", .boolean, "Whether to remove it even if it is the last."),
            ], returns: SettingsChangeReport.self
        ) { call in
            try await call.change(.removeSSHKey(call.required("fingerprint"), force: call.flag("force")))
        },
    ]

    private static func protect(_ call: Call, _ body: PrivatePageUser) async throws -> SettingsChangeReport {
        let hash = try await call.passwords.hash(body.password)
        return try await call.change(.protect(path: body.path, user: body.user, hash: hash))
    }
}

extension Call {
    /// Sends a request about the settings, and returns what it has changed.
    @discardableResult
    package func change(_ request: SettingsRequest) async throws(APIError) -> SettingsChangeReport {
        try await send(request, for: \.change)
    }
}
