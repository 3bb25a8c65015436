internal import ControlAPI

/// Takes the file of a restore, which doesn't fit into a request.
public protocol RestoreReceiver: Sendable {
    /// Reads and verifies a file, and returns the ID of the staged file. A refusal is an ``APIError``.
    /// - Parameter key: The recovery key; empty if there is none.
    func receive(key: String, body: Upload.BodyReader) async throws -> String
}

/// Restoring a backup. The staged file is on the node that got it.
enum RestoreRoutes {
    /// The header with the recovery key, which must not be in a URL.
    static let keyHeader = "Bramble-Recovery-Key"
    private static let pollInterval = Duration.milliseconds(200)

    static let all: [Route] = [
        Route.upload(
            .post, "/api/restore", scope: .admin,
            summary: "Verifies a backup, with its key in the header \(keyHeader), and returns what restoring it would "
                + "do. Nothing changes yet.",
            returns: RestorePreview.self
        ) { call in
            guard let receiver = call.backend.restores else { throw APIError.unavailable("This node can't restore.") }
            let id = try await receiver.receive(key: call.header(keyHeader) ?? "") { limit, consume in
                try await call.readBody(limit: limit, consume)
            }
            return try await preview(id, RestoreOptions(), call)
        },
        Route(
            .post, "/api/restore/{id}/preview", scope: .admin,
            summary: "Returns what restoring the verified file would do with these options.", body: RestoreOptions.self,
            returns: RestorePreview.self
        ) { call, options in try await preview(call.required("id"), options, call) },
        Route(
            .post, "/api/restore/{id}/apply", scope: .admin,
            summary: "Restores the verified file, and returns when the nodes have it.", body: RestoreOptions.self,
            returns: RestoreResult.self, handler: apply),
        Route(
            .delete, "/api/restore/{id}", scope: .admin, summary: "Deletes the verified file.",
            returns: ActionResult.self
        ) { call in ActionResult(try await call.send(RestoreRequest(.discard, id: call.required("id")))) },
        Route(
            .get, "/api/restore-confirmation", scope: .admin,
            summary: "Returns what waits after a restore, with the settings that the confirmation would change.",
            returns: RestoreReport.self
        ) { call in try await call.send(RestoreRequest(.status), for: \.restore) },
        Route(
            .post, "/api/restore-confirmation", scope: .admin,
            summary: "Puts in force what waits after a restore, such as the floating address.",
            query: [.init("keep_added", .boolean, "Whether what was added after the backup stays.")],
            returns: ActionResult.self
        ) { call in
            let options = RestoreOptions(keepAdded: call.string("keep_added").flatMap { Bool($0) })
            return ActionResult(try await call.send(RestoreRequest(.confirm, options: options)))
        },
        Route(
            .delete, "/api/restore-confirmation", scope: .admin,
            summary: "Drops what waits for the confirmation after a restore.", returns: ActionResult.self
        ) { call in ActionResult(try await call.send(RestoreRequest(.cancel))) },
        Route(
            .post, "/api/restore-state", scope: .admin,
            summary: "Gives the apps' state that waits after a restore to the nodes in \"nodes\".",
            body: RestoreOptions.self, returns: ActionResult.self
        ) { call, options in ActionResult(try await call.send(RestoreRequest(.assign, options: options))) },
    ]

    /// Returns the preview of a staged file.
    static func preview(_ id: String, _ options: RestoreOptions, _ call: Call) async throws -> RestorePreview {
        try await call.send(RestoreRequest(.preview, id: id, options: options), for: \.restore?.preview)
    }

    /// The restore goes on if the client disconnects.
    private static func apply(_ call: Call, _ options: RestoreOptions) async throws -> RestoreResult {
        let id = try call.required("id")
        try await call.send(RestoreRequest(.apply, id: id, options: options))
        while true {
            try await Task.sleep(for: pollInterval)
            if let result = try await call.send(RestoreRequest(.progress, id: id)).restore?.result {
                return result
            }
        }
    }
}
