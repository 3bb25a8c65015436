/// What the other end of a connection may say about the visitor. Each level includes the ones before it.
enum ProxyTrust: Comparable, Hashable, Sendable {
    /// Nothing.
    case none
    /// Address, scheme and host: it's in `trusted_proxies`.
    case trusted
    /// Also which user has signed in: it's in `sign_in_proxies`.
    case signIn
}
