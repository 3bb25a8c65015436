internal import Wire
internal import FoundationEssentials
internal import HTTPCore

/// HTTP Basic authentication (RFC 7617).
enum BasicAuthentication {
    /// The decoded `name:password` from the `Authorization` header; nil if it is missing or malformed.
    static func credentials(_ head: RequestHead, in bytes: Span<UInt8>) -> [UInt8]? {
        guard let field = HeaderLookup(head).value(of: "authorization", in: bytes),
            let space = bytes.firstIndex(of: UInt8(ascii: " "), in: field),
            bytes.matchesIgnoringCase(field.lowerBound..<space, "basic")
        else { return nil }
        return Data(base64Encoded: bytes.text(bytes.trimmed(space..<field.upperBound))).map {
            foldingName(in: Array($0))
        }
    }

    /// Phones add a blank after a completed word. The password stays as it is.
    private static func foldingName(in pair: [UInt8]) -> [UInt8] {
        guard let colon = pair.firstIndex(of: UInt8(ascii: ":")),
            let name = String(validating: pair[..<colon], as: UTF8.self)
        else { return pair }
        return Array(name.foldingBlanks.utf8) + pair[colon...]
    }
}
