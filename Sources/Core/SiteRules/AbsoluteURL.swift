/// An `http` or `https` URL, split into its origin (`https://example.org`) and the rest.
struct AbsoluteURL: Hashable, Sendable {
    let isSecure: Bool
    /// The lowercased host, without the port.
    let host: String
    /// The scheme, host and port as written.
    let origin: String
    /// Everything after the origin: empty, or starting with `/`, `?` or `#`.
    let remainder: String

    /// Returns nil unless the input is an `http://` or `https://` URL with a host and without user info.
    init?(_ url: some StringProtocol) {
        let lowered = url.lowercased()
        guard let scheme = ["http://", "https://"].first(where: lowered.hasPrefix) else { return nil }
        let afterScheme = url.dropFirst(scheme.count)
        let authority = afterScheme.prefix { !"/?#".contains($0) }
        guard !authority.isEmpty, !authority.contains("@") else { return nil }
        isSecure = scheme == "https://"
        host = Self.host(of: authority)
        self.origin = String(url.prefix(scheme.count)) + authority
        remainder = String(afterScheme.dropFirst(authority.count))
    }

    /// Returns the lowercased host of `host:port`.
    static func host(of authority: some StringProtocol) -> String {
        let lowered = authority.lowercased()
        guard let colon = lowered.lastIndex(of: ":"), lowered[colon...].dropFirst().allSatisfy(\.isASCIIDigit) else {
            return lowered
        }
        return String(lowered[..<colon])
    }
}

extension Character {
    fileprivate var isASCIIDigit: Bool { ("0"..."9").contains(self) }
}
