internal import ControlAPI
internal import Dashboard
internal import Settings

/// The routes that take a body. The others follow from the operations' endpoints.
enum UpdateRoutes {
    /// A bundle that the node has verified and stored.
    struct Bundle: Codable, Hashable, Sendable {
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

    static func upload(to service: BundleService) -> Route {
        Route.upload(
            .post, "/api/update/bundle", scope: .admin,
            summary: "Verifies a bundle, and keeps it for an hour. Nothing is installed yet.", returns: Bundle.self
        ) { call in
            let digest = try await DashboardBundles(service: service).receive { limit, consume in
                try await call.readBody(limit: limit, consume)
            }
            return Bundle(digest: digest)
        }
    }

    static let start = Route(
        .post, "/api/update", scope: .admin,
        summary: "Starts an update to the uploaded bundle with this digest, or to the one at this URL. With "
            + "neither, it installs what update.from offers. \"retry\" allows a blocked version.",
        query: [.allowDowntime], body: Source.self, returns: UpdateStatus.self
    ) { call, source in
        try await call.send(
            StartUpdate(
                digest: source.digest, url: source.url.map(Pasted.url),
                allowsDowntime: call.flag(QueryParameter.allowDowntime.name), retries: source.retry))
    }
}
