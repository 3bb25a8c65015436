internal import ControlAPI
internal import Settings

/// Mirrors. They are settings, and the status has their state.
enum MirrorRoutes {
    static let all: [Route] = [
        Route(
            .post, "/api/mirrors/{name}/sync", scope: .admin,
            summary: "Compares a mirror's bucket with the release now, and repairs it. After three seconds, it answers "
                + "with the state `syncing` and goes on.",
            returns: MirrorStatus.self
        ) { call in
            let request = MirrorRequest(.sync, name: try Pasted.name(call.required("name")))
            guard let mirror = try await call.send(request, for: \.mirrors).first else {
                throw APIError.notFound("The settings have no mirror with this name.")
            }
            return mirror
        }
    ]
}
