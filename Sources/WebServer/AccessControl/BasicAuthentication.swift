internal import FoundationEssentials

/// A name and a password that a browser sends with its requests (RFC 7617).
enum BasicAuthentication {
    /// What the request has of them: `name:password`; nil if it has nothing.
    static func pair(_ head: RequestHead, in bytes: Span<UInt8>) -> [UInt8]? {
        guard let field = HeadFields(head).value(of: "authorization", in: bytes),
            let blank = bytes.firstIndex(of: UInt8(ascii: " "), in: field),
            bytes.matchesIgnoringCase(field.lowerBound..<blank, "basic")
        else { return nil }
        return Data(base64Encoded: bytes.text(bytes.trimmed(blank..<field.upperBound))).map { Array($0) }
    }
}
