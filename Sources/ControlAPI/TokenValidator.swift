internal import Publishing
internal import Settings

/// What a request says of a token, as it must be.
enum TokenValidator {
    /// A name: text that can be written on one line and typed again.
    static func validateName(_ name: String?) throws(ControlRequest.ParseError) -> String {
        guard let name, (1...UploadToken.maxNameLength).contains(name.utf8.count), TerminalText.escape(name) == name,
            name.first?.isWhitespace == false, name.last?.isWhitespace == false
        else {
            throw ControlRequest.ParseError(
                description:
                    "a token's name has 1 to \(UploadToken.maxNameLength) bytes, no control characters, and no blank "
                    + "at its beginning or end. Choose another one, such as laptop")
        }
        return name
    }

    /// The hash of a secret.
    static func validateDigest(_ text: String?) throws(ControlRequest.ParseError) -> String {
        guard let text, text.utf8.count == 64, text.allSatisfy({ $0.isHexDigit && $0.isASCII }) else {
            throw ControlRequest.ParseError(description: "the \"digest\" must be a SHA-256 in hexadecimal digits")
        }
        return text
    }
}
