public import ClusterState
public import Wire

/// The authenticated sender of a request, and what they may do.
public struct Principal: Hashable, Sendable {
    /// What the sender has proved to have.
    public enum Credential: Hashable, Sendable {
        /// A session that was opened with a password. The value is its bearer token, which is a secret.
        case session(String)
        /// A token from `bramble token new`.
        case token(UploadToken)
    }

    /// What the sender may do.
    public let scope: TokenScope
    /// What the sender has proved to have.
    public let credential: Credential

    /// Creates a principal.
    public init(scope: TokenScope, credential: Credential) { (self.scope, self.credential) = (scope, credential) }

    /// Whether the sender may do everything.
    public var isAdmin: Bool { scope == .admin }

    /// Whether the sender may read the statistics.
    public var mayRead: Bool { scope == .read || isAdmin }

    /// Whether the sender may publish a site; nil is the main site.
    ///
    /// A token with the scope `sites` may not: it is older than the dashboard, and gains no rights from it.
    public func mayPublish(site: HostName?) -> Bool { scope == .site(site) || isAdmin }

    /// Whether the sender may publish an app's program.
    public func mayPublish(app: String) -> Bool { scope == .app(app) || isAdmin }

    /// The token's name, for the origin of a release; nil for a session.
    public var tokenName: String? { if case .token(let token) = credential { token.name } else { nil } }
}
