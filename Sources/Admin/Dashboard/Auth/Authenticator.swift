public import Wire

/// Turns the bearer token of a request into a ``Principal``.
public protocol Authenticator: Sendable {
    /// Checks a bearer token. This is cheap: no password is hashed.
    /// - Parameter bearer: The text after `Authorization: Bearer`; nil if the request has none.
    func authenticate(_ bearer: String?, from client: IPAddress) async throws(AuthenticationError) -> Principal

    /// Whether a principal's session or token is still valid. Streams and uploads outlive a sign-out, so they check again.
    func isValid(_ principal: Principal) -> Bool
}

/// Why a request has no ``Principal``.
public enum AuthenticationError: Error, Hashable, Sendable {
    /// The request has no bearer token (401).
    case missing
    /// The token is unknown, expired, revoked or signed out (401).
    case invalid
    /// This node can't tell yet, because it is still starting or catching up with the others (503).
    case notReady
}
