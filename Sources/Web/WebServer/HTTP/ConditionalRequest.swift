internal import HTTPCore

/// The result of evaluating the preconditions of a GET or HEAD against a strong entity tag (RFC 9110 §13).
///
/// Date preconditions are ignored, because files have no modification time here (§13.1.3, §13.1.4).
enum ConditionalRequest: Equatable {
    case proceed
    /// 304 Not Modified.
    case notModified
    /// 412 Precondition Failed.
    case preconditionFailed

    /// Evaluates the preconditions in the order of RFC 9110 §13.2.2. `etag` includes its quotes.
    init(_ head: RequestHead, of bytes: Span<UInt8>, etag: [UInt8]) {
        if !head.ifMatch.isEmpty, !Self.matches(etag, in: head.ifMatch, of: bytes, weakly: false) {
            self = .preconditionFailed
        } else if !head.ifNoneMatch.isEmpty, Self.matches(etag, in: head.ifNoneMatch, of: bytes, weakly: true) {
            self = .notModified
        } else {
            self = .proceed
        }
    }

    /// Whether `Range` applies: `If-Range` is absent or equals `etag` (strong comparison, §13.1.5).
    static func allowsRange(_ head: RequestHead, of bytes: Span<UInt8>, etag: [UInt8]) -> Bool {
        guard let condition = head.ifRange else { return true }
        return equal(condition, of: bytes, etag)
    }

    private static func matches(
        _ etag: [UInt8], in values: [Range<Int>], of bytes: Span<UInt8>, weakly: Bool
    ) -> Bool {
        for value in values where matches(etag, in: value, of: bytes, weakly: weakly) { return true }
        return false
    }

    /// Whether the value is `*` or a list that contains `etag`. Everything after a malformed tag is ignored.
    private static func matches(_ etag: [UInt8], in value: Range<Int>, of bytes: Span<UInt8>, weakly: Bool) -> Bool {
        if bytes.matches(value, "*") { return true }
        var index = value.lowerBound
        while index < value.upperBound {
            if bytes[index].isBlank || bytes[index] == UInt8(ascii: ",") {
                index += 1
                continue
            }
            let isWeak = index + 2 <= value.upperBound && bytes.matches(index..<index + 2, "W/")
            let start = isWeak ? index + 2 : index
            guard let end = endOfTag(start..<value.upperBound, of: bytes) else { return false }
            if weakly || !isWeak, equal(start..<end, of: bytes, etag) { return true }
            index = end
        }
        return false
    }

    /// The end of the quoted tag at the start of `range`; nil unless a comma or the end of the value follows.
    private static func endOfTag(_ range: Range<Int>, of bytes: Span<UInt8>) -> Int? {
        let quote = UInt8(ascii: "\"")
        guard !range.isEmpty, bytes[range.lowerBound] == quote,
            let close = bytes.firstIndex(of: quote, in: range.lowerBound + 1..<range.upperBound)
        else { return nil }
        let rest = bytes.trimmed(close + 1..<range.upperBound)
        return rest.isEmpty || bytes[rest.lowerBound] == UInt8(ascii: ",") ? close + 1 : nil
    }

    private static func equal(_ range: Range<Int>, of bytes: Span<UInt8>, _ etag: [UInt8]) -> Bool {
        guard range.count == etag.count else { return false }
        for offset in 0..<etag.count where bytes[range.lowerBound + offset] != etag[offset] { return false }
        return true
    }
}
