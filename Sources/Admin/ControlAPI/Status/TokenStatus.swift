public import ClusterState

/// The public details of a token, without its secret or digest.
public struct TokenStatus: Codable, Hashable, Sendable {
    /// The token's name.
    public var name: String
    /// The creation time as Unix time in seconds; nil if the node's clock wasn't set.
    public var time: UInt64?
    /// What the token allows, as `TokenScope` writes it; nil from a daemon of a version without scopes.
    public var scope: String?

    /// Copies the public details of `token`.
    public init(_ token: UploadToken) {
        name = token.name
        time = token.time == 0 ? nil : token.time
        scope = token.scope.description
    }
}
