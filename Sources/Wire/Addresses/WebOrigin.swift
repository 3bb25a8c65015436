/// A web server by its address, such as `https://example.org:8443/shop`.
public struct WebOrigin: Hashable, Sendable, CustomStringConvertible {
    /// Whether it is asked over HTTPS.
    public let isSecure: Bool
    /// A name in small letters, or an IP address without brackets.
    public let host: String
    /// The port.
    public let port: UInt16
    /// The path before all that is asked for there, without a slash at the end; empty for none.
    public let path: String

    /// Nil for what is no `http://` or `https://` address, and for one with a password, a query or a fragment in it.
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

    /// `[::1]:80`, `example.org:80`, or either without a port.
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

    /// What `Host` says: the port only if it is not the usual one.
    public var authority: String {
        let name = host.contains(":") ? "[\(host)]" : host
        return port == (isSecure ? 443 : 80) ? name : "\(name):\(port)"
    }

    /// The whole address.
    public var description: String { "\(isSecure ? "https" : "http")://\(authority)\(path)" }
}
