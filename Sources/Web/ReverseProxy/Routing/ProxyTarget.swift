package import HTTPCore
package import NIOCore
package import SiteRules

/// The routing result for a request that is to be proxied: the app, and how to rewrite the request.
package struct ProxyTarget {
    let app: ProxiedApp
    /// The request target to send instead of the client's.
    let rewrittenTarget: String?
    /// The prefix to remove from the path.
    package var strippedPrefix: PathPrefix?
    /// Whether this node required a password for the request.
    package var isPasswordProtected = false
    /// Whether the request may carry a password for this node, which must not reach external servers.
    package var mayContainNodePassword: Bool
    /// Whether the upstream is told that the client uses HTTPS, even if no trusted proxy has said so.
    package var assumesHTTPS = false
    /// The fields from `_headers` for this node's own error page, in case the exchange fails. Empty for apps.
    package var errorHeaders: [HeaderChanges.Field] = []

    package init(app: ProxiedApp, rewrittenTarget: String? = nil, mayContainNodePassword: Bool = false) {
        (self.app, self.rewrittenTarget, self.mayContainNodePassword) = (app, rewrittenTarget, mayContainNodePassword)
    }

    /// Rewrites a client's request and creates its exchange, which the caller must start.
    ///
    /// This is a method because methods borrow their arguments. An initializer in another module would retain each.
    package func makeExchange(
        _ head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo, forwardedHeaders: ByteBuffer,
        over pool: UpstreamConnectionPool, to downstream: any Downstream, streamID: UInt32 = 0, arrival: NIODeadline
    ) -> ProxyExchange {
        ProxyExchange(
            UpstreamRequest(head, in: bytes, of: client, forwardedHeaders: forwardedHeaders, for: self),
            for: app, of: pool.registry, over: pool, to: downstream, streamID: streamID, arrival: arrival)
    }
}
