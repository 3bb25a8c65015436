internal import Wire

/// Parsers for what identifies an account at another service.
extension SettingParser {
    /// The max size of a token or a secret URL, in bytes.
    package static let maxSecretSize = 2 << 10

    /// Parses an access token. No message includes it.
    package static func token(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard node != SecretMask.node else { throw SecretMask.problem() }
        guard let token = node.text, token.utf8.count <= maxSecretSize,
            token.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else {
            throw SettingProblem("must be at most \(maxSecretSize >> 10) KB of ASCII text without spaces, in quotes")
        }
        return token
    }

    /// Parses a key ID or a secret. The problems never include the value.
    package static func credential(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let text = node.text else {
            throw SettingProblem("must be text in quotes; this is \(node.typeDescription)")
        }
        guard node != SecretMask.node else { throw SecretMask.problem() }
        guard text.utf8.count <= 1024, text.utf8.allSatisfy({ (0x20...0x7E).contains($0) }) else {
            throw SettingProblem("must be at most 1024 ASCII characters on one line")
        }
        return text
    }

    /// Parses `host[:port]`, or an HTTP URL without a user name, a query or a fragment.
    package static func server(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try string(node)
        guard !text.isEmpty else { return text }
        let scheme = ["https://", "http://"].first(where: text.hasPrefix)
        let authority = scheme.map { String(text.dropFirst($0.count).prefix { $0 != "/" }) } ?? text
        let parts = authority.split(separator: ":", omittingEmptySubsequences: false)
        let isHost = HostName(parts[0]) != nil && (parts.count == 1 || parts.count == 2 && UInt16(parts[1]) ?? 0 > 0)
        guard isHost || SocketAddress(authority, defaultPort: 53) != nil, text.utf8.count <= 1024,
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"?#".utf8.contains($0) })
        else {
            throw SettingProblem("must be a host such as \"ns1.example.org\", or a URL such as \"https://example.org\"")
        }
        return text
    }
}
