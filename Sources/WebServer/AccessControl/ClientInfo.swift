internal import NIOCore
internal import SiteRules
public import Wire

/// Who asks, as far as it decides what there is to see.
public struct ClientInfo: Hashable, Sendable {
    /// The other end of the connection, an IPv4 address always as one; nil if the connection has ended already.
    public var address: IPAddress?
    /// Whether the node itself is at the other end.
    public var isThisNode: Bool
    /// Whether a proxy or a tunnel is at the other end, as it says itself: then `address` is that one's, not the visitor's.
    public var cameThroughProxy: Bool

    /// The address of this node that was asked, an IPv4 address always as one.
    public var localAddress: IPAddress?
    /// Whether nobody on the way could read along.
    public var isSecure = false
    /// The visitor's own address, if a trusted proxy tells it.
    public var forwardedAddress: IPAddress?
    /// The password that came with the request, once it has been compared.
    var completedPasswordCheck: CompletedPasswordCheck?
    /// By which scheme the visitor came to that proxy, if it tells that.
    var forwardedScheme: String?
    /// Which host the visitor asked that proxy for, if it tells that.
    var forwardedHost: String?
    /// What the other end of the connection may say about the visitor.
    var proxyTrust = ProxyTrust.none
    /// The `Host` of a request for the status over plain HTTP, without its port. Nil if DNS rebinding can't be behind the request.
    public var unverifiedHost: String?

    /// Whether the visitor's browser shows an address with `https://`. A proxy that doesn't say is taken to use HTTPS: if it does, a redirect
    /// would send visitors round in circles.
    var usesHTTPS: Bool { forwardedScheme.map { $0 == "https" } ?? (isSecure || cameThroughProxy) }

    /// A visitor of whom this is known.
    public init(
        address: IPAddress?, connectedTo localAddress: IPAddress? = nil, isThisNode: Bool = false,
        cameThroughProxy: Bool = false
    ) {
        (self.address, self.localAddress) = (address, localAddress)
        self.isThisNode = isThisNode
        self.cameThroughProxy = cameThroughProxy
    }

    /// Whoever is at the other end of this connection.
    init(_ channel: any Channel) {
        let address = Self.unmappedAddress(channel.remoteAddress)
        let localAddress = Self.unmappedAddress(channel.localAddress)
        let ownAddresses = [.v4(0x7F00_0001), .v6(0, 1), localAddress]
        self.init(
            address: address, connectedTo: localAddress, isThisNode: address != nil && ownAddresses.contains(address))
    }

    /// The same visitor with ``unverifiedHost``. Over TLS, a browser has checked the host against the certificate.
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

    /// The path that a trusted proxy has stripped, without a slash at its end; nil if there is none that is valid.
    func forwardedPrefix(_ head: RequestHead, in bytes: Span<UInt8>) -> String? {
        guard proxyTrust >= .trusted, let value = HeaderLookup(head).value(of: "x-forwarded-prefix", in: bytes) else {
            return nil
        }
        let segments = bytes.percentEncodedText(value).split { $0 == "/" || $0 == "\\" }
        return segments.isEmpty ? nil : "/" + segments.joined(separator: "/")
    }

    /// A socket for both families has IPv4 addresses in an IPv6 form.
    static func unmappedAddress(_ socketAddress: NIOCore.SocketAddress?) -> IPAddress? {
        socketAddress.flatMap { IPAddress($0) }?.unmapped
    }
}

extension RequestHeaderParser {
    /// Whether a field of this name is one that proxies, tunnels and content networks add and no browser sends: `Via` and
    /// `Forwarded` (RFC 9110 §7.6.3, RFC 7239), `CDN-Loop` (RFC 8586), and what they had before there was a standard.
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
