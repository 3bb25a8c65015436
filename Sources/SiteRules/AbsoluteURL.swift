/// The beginning of an address with a host in it: `https://example.org`.
struct AbsoluteURL: Hashable, Sendable {
    let isSecure: Bool
    /// In lower case, without the port.
    let host: String
    /// Scheme, host and port as they are written.
    let origin: String
    /// What comes after it: empty, or it begins with `/`, `?` or `#`.
    let remainder: String

    /// Nil if this is no `http://` or `https://` address.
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

    /// The host of `host:port` in lower case.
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
