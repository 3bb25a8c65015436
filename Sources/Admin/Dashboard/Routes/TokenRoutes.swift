internal import ClusterState
internal import ControlAPI
internal import Settings

/// The tokens for programs.
enum TokenRoutes {
    static let all: [Route] = [
        Route(
            .post, "/api/tokens", scope: .admin,
            summary: "Makes a token, and returns it once. Its scope is \(TokenScope.syntax). Default: sites.",
            body: TokenOrder.self, returns: NewToken.self
        ) { call, order in
            guard let scope = TokenScope(order.scope.map(Pasted.scope) ?? TokenScope.sites.description) else {
                throw APIError.invalid("A token's scope is \(TokenScope.syntax).")
            }
            let secret = TokenSecret()
            let reply = try await call.send(AddToken(name: order.name, digest: secret.digest, scope: scope))
            return NewToken(name: order.name, scope: scope.description, token: secret.text, message: reply.message)
        }
    ]

    struct TokenOrder: Codable, Hashable, Sendable {
        var name: String
        var scope: String?
    }

    struct NewToken: Codable, Hashable, Sendable {
        var name: String
        var scope: String
        /// The bearer token. The cluster keeps only its hash.
        var token: String
        var message: String?
    }
}
