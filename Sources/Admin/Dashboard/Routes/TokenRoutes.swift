internal import ClusterState
internal import ControlAPI
internal import Settings

/// The tokens for programs.
enum TokenRoutes {
    static let all: [Route] = [
        Route(.get, "/api/tokens", scope: .admin, summary: "Lists the tokens by name.", returns: TokenList.self) {
            TokenList(tokens: try await $0.send(.tokens, for: \.tokens))
        },
        Route(
            .post, "/api/tokens", scope: .admin,
            summary: "Makes a token, and returns it once. Its scope is \(TokenScope.syntax). Default: sites.",
            body: TokenOrder.self, returns: NewToken.self
        ) { call, order in
            guard let scope = TokenScope(order.scope.map(Pasted.scope) ?? TokenScope.sites.description) else {
                throw APIError.invalid("A token's scope is \(TokenScope.syntax).")
            }
            let secret = TokenSecret()
            let reply = try await call.send(.newToken(name: order.name, digest: secret.digest, scope: scope))
            return NewToken(name: order.name, scope: scope.description, token: secret.text, message: reply.message)
        },
        Route(
            .delete, "/api/tokens/{name}", scope: .admin, summary: "Revokes a token, on all nodes.",
            returns: ActionResult.self
        ) { call in
            ActionResult(try await call.send(.revokeToken(name: call.required("name"))))
        },
    ]

    struct TokenList: Codable, Hashable, Sendable {
        var tokens: [TokenStatus]
    }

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
