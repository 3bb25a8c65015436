/// How far a connection's remote end is trusted to describe the client. Each level includes the previous ones.
@usableFromInline package enum ProxyTrust: Comparable, Hashable, Sendable {
    /// Forwarding headers are ignored.
    case none
    /// Listed in `trusted_proxies`: may forward the client's address, scheme and host.
    case trusted
    /// Listed in `sign_in_proxies`: an authenticating proxy, such as oauth2-proxy, that may also name the signed-in
    /// user.
    case signIn
}
