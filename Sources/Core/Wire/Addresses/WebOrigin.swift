/// The base URL of a web server, such as `https://example.org:8443/shop`.
public struct WebOrigin: Hashable, Sendable, CustomStringConvertible {
    /// Whether the scheme is HTTPS.
    public let isSecure: Bool
    /// A lowercase host name, or an IP address without brackets.
    public let host: String
    /// The port.
    public let port: UInt16
    /// The base path that prefixes all requests, without a trailing slash; empty if there is none.
    public let path: String

    /// Parses an `http://` or `https://` URL; nil for anything else, or if it has credentials, a query or a fragment.
    public init?(_ text: some StringProtocol) {
        let scheme = text.prefix { $0 != ":" }.lowercased()
        guard scheme == "http" || scheme == "https", text.dropFirst(scheme.count).hasPrefix("://"),
            text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && !"@?#\\\"<>".utf8.contains($0) })
        else { return nil }
        let rest = text.dropFirst(scheme.count + 3)
        let authority = rest.prefix { $0 != "/" }
        var path = String(rest.dropFirst(authority.count))
        while path.hasSuffix("/") { path.removeLast() }
        guard let (host, port) = Self.hostAndPort(of: authority.lowercased()) else { return nil }
        isSecure = scheme == "https"
        (self.host, self.port, self.path) = (host, port ?? (isSecure ? 443 : 80), path)
    }

    /// Splits `[::1]:80` or `example.org:80` into host and port. The port is optional.
    private static func hostAndPort(of authority: String) -> (String, UInt16?)? {
        var (host, rest) = (authority, Substring())
        if authority.hasPrefix("[") {
            guard let end = authority.firstIndex(of: "]") else { return nil }
            host = String(authority[authority.index(after: authority.startIndex)..<end])
            rest = authority[authority.index(after: end)...]
            guard case .v6? = IPAddress(host) else { return nil }
        } else {
            host = String(authority.prefix { $0 != ":" })
            rest = authority.dropFirst(host.count)
            guard HostName(host) != nil || IPAddress(host)?.isIPv4 == true else { return nil }
        }
        if rest.isEmpty { return (host, nil) }
        guard rest.first == ":", rest.dropFirst().allSatisfy({ ("0"..."9").contains($0) }),
            let port = UInt16(rest.dropFirst()), port > 0
        else { return nil }
        return (host, port)
    }

    /// The value of the `Host` header. The scheme's default port is omitted.
    public var authority: String {
        let name = host.contains(":") ? "[\(host)]" : host
        return port == (isSecure ? 443 : 80) ? name : "\(name):\(port)"
    }

    /// The full URL.
    public var description: String { "\(isSecure ? "https" : "http")://\(authority)\(path)" }
}
