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
}
