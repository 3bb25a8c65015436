internal import ControlAPI
internal import Settings

/// Sources. They are entries of the settings, and the status has their state.
enum SourceRoutes {
    static let all: [Route] = [
        Route(
            .post, "/api/sources/{name}/deploy", scope: .admin,
            summary: "Starts to build and publish the latest commit, even after a rollback or a failure.",
            query: [.init("force", .boolean, "Whether to publish a site even if it looks incomplete.")],
            returns: SourceReply.self
        ) { call in try await send(.deploy, call) },
        Route(
            .get, "/api/sources/{name}/log", scope: .admin, summary: "Returns the end of the last build's log.",
            query: [.init("preview", .boolean, "Whether to return the log of the last preview that failed.")],
            returns: SourceReply.self
        ) { call in try await send(call.flag("preview") ? .previewLog : .log, call) },
        Route(
            .post, "/api/sources/{name}/key", scope: .admin,
            summary: "Returns the public deploy key of a repository with SSH, and makes one if there is none.",
            returns: SourceReply.self
        ) { call in try await send(.key, call) },
        Route(
            .post, "/api/sources/{name}/key/new", scope: .admin,
            summary: "Replaces the deploy key of a repository with SSH, and returns the new public key.",
            returns: SourceReply.self
        ) { call in try await send(.newKey, call) },
        Route(
            .post, "/api/sources/{name}/trust", scope: .admin,
            summary: "Forgets the SSH host key of the repository's server, so that the next one is accepted.",
            returns: SourceReply.self
        ) { call in try await send(.trust, call) },
    ]

    private static func send(_ action: SourceRequest.Action, _ call: Call) async throws(APIError) -> SourceReply {
        var request = SourceRequest(action, name: try Pasted.name(call.required("name")))
        request.force = call.flag("force") ? true : nil
        return try await call.send(request, for: \.source)
    }
}
