package import ClusterState

/// Registers a token.
package struct AddToken: ControlOperation {
    package static let signature = Signature.flat("new_token", "new_scoped_token")

    package var name: String
    /// The token's SHA-256 in hexadecimal.
    package var digest: String
    private var scopeText: String?

    package init(name: String, digest: String, scope: TokenScope = .sites) {
        (self.name, self.digest, scopeText) = (name, digest, scope == .sites ? nil : scope.description)
    }

    enum CodingKeys: String, CodingKey {
        case name, digest
        case scopeText = "scope"
    }

    package var scope: TokenScope { scopeText.flatMap { TokenScope($0) } ?? .sites }
    package var command: String { scopeText == nil ? "new_token" : "new_scoped_token" }

    package var permissions: [Permission] { [scope == .admin ? .dashboardAdmin : .group] }
    package var persistence: Persistence { .credential("the token \(name) works") }

    /// Tokens that read or administer stay in their home.
    package func changesLinkedHomes(_ records: SharedRecords) -> Bool { scope.isPublishing }

    package mutating func validate() throws(Refusal) {
        _ = try (TokenValidator.validateName(name), TokenValidator.validateDigest(digest))
        _ = try scopeText.map(TokenValidator.validateScope)
    }
}

/// The result of ``ListTokens``.
package struct TokenList: Codable, Hashable, Sendable {
    package let tokens: [TokenStatus]

    package init(tokens: [TokenStatus]) { self.tokens = tokens }
}

/// Lists the tokens.
package struct ListTokens: ControlOperation {
    package typealias Output = TokenList
    package static let signature = Signature.flat("tokens")
    package static let endpoints: [Endpoint<TokenList>] = [
        .init(.get, "/api/tokens", scope: .admin, summary: "Lists the tokens by name.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group] }
}

/// Revokes the tokens with a name.
package struct RevokeToken: ControlOperation {
    package static let signature = Signature.flat("revoke_token")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(.delete, "/api/tokens/{name}", "Revokes a token, on all nodes.")
    ]

    package var name: String

    package init(name: String) { self.name = name }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .credential("the token \(name) is revoked") }

    package func changesLinkedHomes(_ records: SharedRecords) -> Bool {
        records.tokens.contains { $0.name == name && $0.scope.isPublishing }
    }

    package mutating func validate() throws(Refusal) { _ = try TokenValidator.validateName(name) }
}
