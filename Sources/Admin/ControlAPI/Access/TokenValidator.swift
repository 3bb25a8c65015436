internal import ClusterState
internal import Publishing
internal import Settings

/// Validates the token fields of a control request.
enum TokenValidator {
    /// Validates a token name, which must be printable on one line.
    static func validateName(_ name: String?) throws(Refusal) -> String {
        guard let name, (1...UploadToken.maxNameLength).contains(name.utf8.count), TerminalText.escape(name) == name
        else {
            throw Refusal(
                "a token's name has 1 to \(UploadToken.maxNameLength) bytes and no control characters. "
                    + "Choose another one, such as laptop")
        }
        return name
    }

    /// Validates a token's scope. A site's scope must not name the pseudo host of an app or a tunnel.
    static func validateScope(_ text: String?) throws(Refusal) -> TokenScope {
        guard let scope = text.flatMap({ TokenScope($0) }) else {
            throw Refusal("a token's scope is \(TokenScope.syntax)")
        }
        if case .site(let host?) = scope, AppSite.app(of: host) != nil {
            throw Refusal("no site can have this name. For an app, use app:NAME")
        }
        return scope
    }

    /// Validates a token's SHA-256 digest in hexadecimal.
    static func validateDigest(_ text: String?) throws(Refusal) -> String {
        guard let text, text.utf8.count == 64, text.allSatisfy({ $0.isHexDigit && $0.isASCII }) else {
            throw Refusal("the \"digest\" must be a SHA-256 in hexadecimal digits")
        }
        return text
    }
}
