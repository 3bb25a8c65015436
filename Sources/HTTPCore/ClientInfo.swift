internal import NIOCore
internal import SiteRules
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
    /// The client's real address, if a trusted proxy has forwarded it.
    public var forwardedAddress: IPAddress?
    /// The result of verifying the request's password, once it is available.
    var completedPasswordCheck: CompletedPasswordCheck?
    /// The scheme that the client used, if a trusted proxy has forwarded it.
    var forwardedScheme: String?
    /// The host that the client requested, if a trusted proxy has forwarded it.
    var forwardedHost: String?
    /// The port that the client connected to, if a trusted proxy has forwarded it.
    var forwardedPort: String?
    /// How far the connection's remote end is trusted as a proxy.
    var proxyTrust = ProxyTrust.none
    /// Whether any sign-in proxy is configured, whether or not this request came through one.
    var hasSignInProxies = false
    /// The `Host` of a status request over plain HTTP, without its port; nil if DNS rebinding is ruled out.
    public var unverifiedHost: String?

    /// Whether the client's URL starts with `https://`. A proxy that doesn't report the scheme is assumed to use HTTPS,
    /// because a wrong redirect would loop.
    var usesHTTPS: Bool { forwardedScheme.map { $0 == "https" } ?? (isSecure || cameThroughProxy) }

    /// Creates a client from its addresses and flags.
    public init(
        address: IPAddress?, connectedTo localAddress: IPAddress? = nil, isThisNode: Bool = false,
        cameThroughProxy: Bool = false
    ) {
        (self.address, self.localAddress) = (address, localAddress)
        self.isThisNode = isThisNode
        self.cameThroughProxy = cameThroughProxy
    }

    /// Describes the remote end of `channel`.
    init(_ channel: any Channel) {
        let address = Self.unmappedAddress(channel.remoteAddress)
        let localAddress = Self.unmappedAddress(channel.localAddress)
        let ownAddresses = [.v4(0x7F00_0001), .v6(0, 1), localAddress]
        self.init(
            address: address, connectedTo: localAddress, isThisNode: address != nil && ownAddresses.contains(address))
    }

    /// A copy with ``unverifiedHost`` set. Over TLS it stays nil, because the browser has checked the host against the
    /// certificate.
    func withUnverifiedHost(_ head: RequestHead, in bytes: Span<UInt8>) -> ClientInfo {
        guard !isSecure, let host = head.host else { return self }
        // A script can't remove Accept-Language from a browser's request. Prometheus doesn't send it.
        let headers = HeaderLookup(head)
        let isScraper =
            bytes.matches(head.path, "/.bramble/metrics")
            && headers.joined("accept", in: bytes)?.contains("version=0.0.4") ?? false
        guard !isScraper || headers.joined("accept-language", in: bytes) != nil else { return self }
        var client = self
        client.unverifiedHost = RuleRequest.host(of: bytes.text(host))
        return client
    }

    /// The path prefix that a trusted proxy has stripped, without a trailing slash; nil if there is no valid one.
    func forwardedPrefix(_ head: RequestHead, in bytes: Span<UInt8>) -> String? {
        guard proxyTrust >= .trusted, let value = HeaderLookup(head).value(of: "x-forwarded-prefix", in: bytes) else {
            return nil
        }
        let segments = bytes.percentEncodedText(value).split { $0 == "/" || $0 == "\\" }
        return segments.isEmpty ? nil : "/" + segments.joined(separator: "/")
    }

    /// The IP address of a socket address, unmapping the IPv4-mapped form that dual-stack sockets report.
    static func unmappedAddress(_ socketAddress: NIOCore.SocketAddress?) -> IPAddress? {
        socketAddress.flatMap { IPAddress($0) }?.unmapped
    }
}

extension RequestHeaderParser {
    /// Whether `name` is a header that only proxies, tunnels and CDNs add: `Via`, `Forwarded` (RFC 9110 §7.6.3, RFC
    /// 7239), `CDN-Loop` (RFC 8586), or a non-standard predecessor.
    static func isProxyHeader(_ name: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        switch bytes[name.lowerBound].lowercased {
        case UInt8(ascii: "v"): bytes.matchesIgnoringCase(name, "via")
        case UInt8(ascii: "f"): bytes.matchesIgnoringCase(name, "forwarded")
        case UInt8(ascii: "c"):
            bytes.matchesIgnoringCase(name, "cf-connecting-ip") || bytes.matchesIgnoringCase(name, "cdn-loop")
        case UInt8(ascii: "x"):
            bytes.matchesIgnoringCase(name, "x-real-ip")
                || name.count > 12 && bytes.matchesIgnoringCase(name.prefix(12), "x-forwarded-")
        default: false
        }
    }
}
