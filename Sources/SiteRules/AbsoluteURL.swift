/// The beginning of an address with a host in it: `https://example.org`.
struct WebAddress: Hashable, Sendable {
    let isSecure: Bool
    /// In lower case, without the port.
    let host: String
    /// Scheme, host and port as they are written.
    let text: String
    /// What comes after it: empty, or it begins with `/`, `?` or `#`.
    let rest: String

    /// Nil if this is no `http://` or `https://` address.
    init?(_ text: some StringProtocol) {
        let lowered = text.lowercased()
        guard let scheme = ["http://", "https://"].first(where: lowered.hasPrefix) else { return nil }
        let afterScheme = text.dropFirst(scheme.count)
        let authority = afterScheme.prefix { !"/?#".contains($0) }
        guard !authority.isEmpty, !authority.contains("@") else { return nil }
        isSecure = scheme == "https://"
        host = Self.host(of: authority)
        self.text = String(text.prefix(scheme.count)) + authority
        rest = String(afterScheme.dropFirst(authority.count))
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
