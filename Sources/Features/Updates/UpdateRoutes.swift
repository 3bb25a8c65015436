internal import ControlAPI
internal import Settings

/// Updates of the cards' system. Each action returns at once, and the status report has the progress.
enum UpdateRoutes {
    /// A bundle that the node has verified and stored.
    struct Bundle: Codable, Sendable {
        /// Its SHA-256.
        let digest: String
    }

    /// What to install. Without a digest and a URL, it is what `[update] from` offers.
    struct Source: Codable, Sendable {
        let digest: String?
        let url: String?
        /// Whether to lift a block of the bundle's version.
        let retry: Bool?
    }

    private static let downtime = QueryParameter(
        "allow_downtime", .boolean, "Don't ask before the last healthy node goes out of service.")

    static let all: [Route] = [
        Route(
            .get, "/api/update", scope: .read,
            summary: "Returns each node's system, the running or latest update, and the blocked versions.",
            returns: UpdateStatus.self
        ) { call in try await send(UpdateRequest(.status), call) },
        Route.upload(
            .post, "/api/update/bundle", scope: .admin,
            summary: "Verifies a bundle, and keeps it for an hour. Nothing is installed yet.", returns: Bundle.self
        ) { call in
            guard let receiver = call.backend.bundles else { throw APIError.unavailable("This node can't update.") }
            let digest = try await receiver.receive { limit, consume in try await call.readBody(limit: limit, consume) }
            return Bundle(digest: digest)
        },
        Route(
            .post, "/api/update", scope: .admin,
            summary: "Starts an update to the uploaded bundle with this digest, or to the one at this URL. With "
                + "neither, it installs what update.from offers. \"retry\" allows a blocked version.",
            query: [downtime], body: Source.self, returns: UpdateStatus.self
        ) { call, source in
            var request = UpdateRequest(.start, digest: source.digest, url: source.url.map(Pasted.url))
            request.retries = source.retry
            return try await send(request, call)
        },
        Route(
            .post, "/api/update/continue", scope: .admin,
            summary: "Lets an update in the state \"asking\" take the last healthy node out of service.",
            returns: UpdateStatus.self
        ) { call in try await send(UpdateRequest(.proceed), call) },
        Route(
            .post, "/api/update/cancel", scope: .admin, summary: "Stops the running update.", returns: UpdateStatus.self
        ) { call in try await send(UpdateRequest(.cancel), call) },
        Route(
            .post, "/api/update/rollback", scope: .admin,
            summary: "Starts the previous system on one node after the other, and blocks the present version.",
            query: [downtime], returns: UpdateStatus.self
        ) { call in try await send(UpdateRequest(.rollback), call) },
    ]

    private static func send(_ request: UpdateRequest, _ call: Call) async throws(APIError) -> UpdateStatus {
        var request = request
        request.allowsDowntime = call.flag(downtime.name)
        return try await call.send(request, for: \.update?.status)
    }
}
