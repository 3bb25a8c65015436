internal import HomeRecords
package import Wire

/// The parts of an HTTP URL whose scheme may be missing.
package struct PastedURL {
    /// The scheme, host and port.
    package let origin: WebOrigin
    /// What precedes the `@`, still percent-encoded.
    package let userInfo: Substring?
    /// The path, which is empty or starts with a slash.
    package let path: Substring
    /// The query with its `?`, or empty.
    package let query: Substring

    /// Parses a URL and drops its fragment. The default scheme is HTTPS, but HTTP for a host in the local network, which
    /// can't have a public certificate.
    package init?(_ text: String) {
        let scheme = ["https://", "http://"].first(where: text.lowercased().hasPrefix)
        let rest = text.dropFirst(scheme?.count ?? 0)
        let authority = rest.prefix { !"/?#".contains($0) }
        let tail = rest[authority.endIndex...]
        let at = authority.lastIndex(of: "@")
        let typed = at.map { authority[$0...].dropFirst() } ?? authority
        let host = typed.prefix { $0 != ":" }
        let server = Punycode.host(host) + String(typed[host.endIndex...])
        userInfo = at.map { authority[..<$0] }
        // An unescaped `#` in a password, a single word, or an e-mail address.
        guard !tail.drop(while: { $0 != "#" }).contains("@"),
            scheme != nil || server.contains(where: { ".:".contains($0) }) && userInfo?.contains(":") != false
        else { return nil }
        let isPlain = URLText.isLocal("http://\(server)") && !server.hasSuffix("443")
        guard let origin = WebOrigin("\(scheme ?? (isPlain ? "http://" : "https://"))\(server)") else { return nil }
        self.origin = origin
        path = tail.prefix { !"?#".contains($0) }
        query = tail[path.endIndex...].prefix { $0 != "#" }
    }

    /// The URL up to its path.
    package var root: String {
        "\(origin.isSecure ? "https" : "http")://\(userInfo.map { "\($0)@" } ?? "")\(origin.authority)"
    }

    /// The decoded segments of the path.
    package var segments: [String] { path.split(separator: "/").map(Self.decode) }

    /// Returns the decoded value of a query parameter.
    package func parameter(_ name: String) -> String? {
        query.dropFirst().split(separator: "&").first { $0.hasPrefix(name + "=") }
            .map { Self.decode($0.dropFirst(name.count + 1).replacing("+", with: " ")) }
    }

    private static func decode(_ text: Substring) -> String {
        String(decoding: PercentDecoded(text.utf8).bytes, as: UTF8.self)
    }
}
