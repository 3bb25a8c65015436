public import Wire

/// What the server knows about the client of a request, for access decisions.
public struct ClientInfo: Hashable, Sendable {
    /// The connection's remote address, with IPv4-mapped addresses unmapped; nil if the connection has closed.
    public var address: IPAddress?
    /// Whether the connection comes from the node itself.
    public var isThisNode: Bool
    /// Whether the request's headers indicate a proxy or tunnel. If so, `address` is the proxy's and not the client's.
    public var cameThroughProxy: Bool

    /// The address of this node that the client connected to, with IPv4-mapped addresses unmapped.
    public var localAddress: IPAddress?
    /// Whether the connection uses TLS.
    public var isSecure = false
    /// Whether the connection comes over the link from another home, which uses an app here as its backup.
    package var isLinkedHome = false
    /// Whether the connection comes from a node of this cluster that relays requests for a site that it lacks.
    package var isRelayingPeer = false
    /// The client's real address, if a trusted proxy has forwarded it.
    public var forwardedAddress: IPAddress?
    /// The scheme that the client used, if a trusted proxy has forwarded it.
    package var forwardedScheme: String?
    /// The host that the client requested, if a trusted proxy has forwarded it.
    package var forwardedHost: String?
    /// The port that the client connected to, if a trusted proxy has forwarded it.
    package var forwardedPort: String?
    /// How far the connection's remote end is trusted as a proxy.
    package var proxyTrust = ProxyTrust.none
    /// What is believed from the tunnel's connector that has opened the connection; nil for any other client.
    package var connector: ConnectorTrust?
    /// Whether any authenticating proxy is configured, whether or not this request came through one.
    package var hasSignInProxies = false
    /// The `Host` of a plain HTTP request for a status page, without its port. It must be checked against the node's
    /// names, to prevent DNS rebinding. Nil if no check is needed.
    public var unverifiedHost: String?

    /// Whether the remote end is an authenticated Bramble node, which has resolved the real client already.
    package var isBrambleNode: Bool { isLinkedHome || isRelayingPeer }

    /// Creates a client from its addresses and flags.
    public init(
        address: IPAddress?, connectedTo localAddress: IPAddress? = nil, isThisNode: Bool = false,
        cameThroughProxy: Bool = false
    ) {
        (self.address, self.localAddress) = (address, localAddress)
        self.isThisNode = isThisNode
        self.cameThroughProxy = cameThroughProxy
    }

    /// The path prefix that a trusted proxy has stripped, without a trailing slash; nil if there is no valid one.
    package func forwardedPrefix(_ head: RequestHead, in bytes: Span<UInt8>) -> String? {
        guard proxyTrust >= .trusted, let value = HeaderLookup(head).value(of: "x-forwarded-prefix", in: bytes) else {
            return nil
        }
        let segments = bytes.percentEncodedText(value).split { $0 == "/" || $0 == "\\" }
        return segments.isEmpty ? nil : "/" + segments.joined(separator: "/")
    }
}
