internal import Publishing
internal import Settings

/// What a request says of a token, as it must be.
enum TokenName {
    /// A name: text that can be written on one line and typed again.
    static func check(_ name: String?) throws(ControlRequest.Refusal) -> String {
        guard let name, (1...UploadToken.longestName).contains(name.utf8.count), VisibleText.of(name) == name,
            name.first?.isWhitespace == false, name.last?.isWhitespace == false
        else {
            throw ControlRequest.Refusal(
                description:
                    "a token's name has 1 to \(UploadToken.longestName) bytes, no control characters, and no blank "
                    + "at its beginning or end. Choose another one, such as laptop")
        }
        return name
    }

    /// The hash of a secret.
    static func digest(_ text: String?) throws(ControlRequest.Refusal) -> String {
        guard let text, text.utf8.count == 64, text.allSatisfy({ $0.isHexDigit && $0.isASCII }) else {
            throw ControlRequest.Refusal(description: "the \"digest\" must be a SHA-256 in hexadecimal digits")
        }
        return text
    }
}
