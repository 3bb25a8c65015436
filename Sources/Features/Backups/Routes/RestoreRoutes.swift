internal import ControlAPI
internal import Dashboard
internal import FeatureKit

/// Restoring a backup. The staged file is on the node that got it.
enum RestoreRoutes {
    /// The header with the recovery key, which must not be in a URL.
    static let keyHeader = "Bramble-Recovery-Key"
    private static let pollInterval = Duration.milliseconds(200)

    /// Only the card limits a backup.
    private static let maxBytes = 1 << 48

    static func upload(to stage: RestoreStage) -> Route {
        Route.upload(
            .post, "/api/restore", scope: .admin,
            summary: "Verifies a backup, with its key in the header \(keyHeader), and returns what restoring it would "
                + "do. Nothing changes yet.",
            returns: RestorePreview.self
        ) { call in
            guard let pipe = try? ThreadPipe() else {
                throw APIError.unavailable("This node isn't ready. Try again in a few seconds.")
            }
            async let staged = read(pipe, into: stage, key: call.header(keyHeader) ?? "")
            // The body is read to its end even after a failure, because a browser doesn't see an earlier response.
            try await call.readBody(limit: maxBytes) { try await pipe.send($0) }
            pipe.finishSending()
            return try await preview(staged, RestoreOptions(), call)
        }
    }

    static let steps: [Route] = [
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
        ) { call in ActionResult(try await call.send(RestoreRequest(.discard, id: call.required("id"))).reply) },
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
            return ActionResult(try await call.send(RestoreRequest(.confirm, options: options)).reply)
        },
        Route(
            .delete, "/api/restore-confirmation", scope: .admin,
            summary: "Drops what waits for the confirmation after a restore.", returns: ActionResult.self
        ) { call in ActionResult(try await call.send(RestoreRequest(.cancel)).reply) },
        Route(
            .post, "/api/restore-state", scope: .admin,
            summary: "Gives the apps' state that waits after a restore to the nodes in \"nodes\".",
            body: RestoreOptions.self, returns: ActionResult.self
        ) { call, options in ActionResult(try await call.send(RestoreRequest(.assign, options: options)).reply) },
    ]

    /// Returns the preview of a staged file.
    static func preview(_ id: String, _ options: RestoreOptions, _ call: Call) async throws -> RestorePreview {
        try await call.send(RestoreRequest(.preview, id: id, options: options), for: \.restore?.preview)
    }

    private static func read(_ pipe: ThreadPipe, into stage: RestoreStage, key: String) async throws -> String {
        defer { pipe.closeThreadEnd() }
        do throws(RestoreFailure) {
            return try await stage.stage(
                RestoreInput(descriptor: pipe.descriptor) { true }, key: key, isFromDashboard: true)
        } catch {
            let status = error.kind == .refused ? 409 : error.kind == .noSpace ? 507 : 422
            throw APIError(status: status, code: error.kind.rawValue, message: error.description)
        }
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
