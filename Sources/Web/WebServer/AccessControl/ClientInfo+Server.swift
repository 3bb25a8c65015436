package import HTTPCore
package import NIOCore
internal import SiteRules
internal import Wire

extension ClientInfo {
    /// Whether the client's URL starts with `https://`. A proxy that doesn't report the scheme is assumed to use HTTPS,
    /// because a wrong redirect would loop.
    var usesHTTPS: Bool { forwardedScheme.map { $0 == "https" } ?? (isSecure || cameThroughProxy) }

    /// Describes the remote end of `channel`. A tunnel's connector is a proxy, whatever headers it sends.
    package init(_ channel: any Channel, connector: ConnectorTrust? = nil) {
        let address = Self.unmappedAddress(channel.remoteAddress)
        let localAddress = Self.unmappedAddress(channel.localAddress)
        let isOwn = address.map { $0 == .v4(0x7F00_0001) || $0 == .v6(0, 1) || $0 == localAddress } ?? false
        self.init(address: address, connectedTo: localAddress, isThisNode: isOwn)
        if connector != nil { (self.connector, cameThroughProxy, isThisNode) = (connector, true, false) }
    }

    /// A copy with `unverifiedHost` set, for the check against DNS rebinding. It stays nil over TLS, where the browser
    /// has checked the host against the certificate, and for Prometheus.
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
