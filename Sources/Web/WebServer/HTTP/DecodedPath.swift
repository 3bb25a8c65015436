internal import HTTPCore
internal import SiteRules

/// A request path, percent-decoded once (RFC 3986 §2.1) and without dot segments (§5.2.4).
///
/// Repeated slashes are merged, because many sites have links such as `//css/site.css` that other servers accept.
/// Access checks and file lookups both use this form.
enum DecodedPath: Equatable {
    /// The normalized path to look up.
    case path(String)
    /// Well-formed, but can't name a file: it isn't UTF-8, or a segment contains an encoded slash.
    case unrepresentable
    /// A `%` without two hexadecimal digits, or a NUL.
    case malformed

    init(_ range: Range<Int>, of bytes: Span<UInt8>) {
        if range.isEmpty {
            self = .path("/")
        } else if Self.isNormalized(range, of: bytes) {
            self = .path(bytes.text(range))
        } else {
            self = Self.decode(range, of: bytes)
        }
    }

    /// Whether the path needs no decoding, as is usual: ASCII without `%`, repeated slashes or segments that start with
    /// a dot.
    private static func isNormalized(_ range: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        var isAfterSlash = false
        for index in range {
            let byte = bytes[index]
            let isSlash = byte == UInt8(ascii: "/")
            if byte == UInt8(ascii: "%") || byte >= 0x80 || (isAfterSlash && (isSlash || byte == UInt8(ascii: "."))) {
                return false
            }
            isAfterSlash = isSlash
        }
        return true
    }

    private static func decode(_ range: Range<Int>, of bytes: Span<UInt8>) -> DecodedPath {
        let slash = UInt8(ascii: "/")
        var decoded: [UInt8] = []
        decoded.reserveCapacity(range.count)
        var hasEncodedSlash = false
        var index = range.lowerBound
        while index < range.upperBound {
            guard bytes[index] == UInt8(ascii: "%") else {
                if bytes[index] != slash || decoded.last != slash { decoded.append(bytes[index]) }
                index += 1
                continue
            }
            guard index + 2 < range.upperBound, let high = bytes[index + 1].hexadecimalValue,
                let low = bytes[index + 2].hexadecimalValue, high << 4 | low != 0
            else { return .malformed }
            // A decoded `%2F` would be mistaken for a separator.
            hasEncodedSlash = hasEncodedSlash || high << 4 | low == slash
            decoded.append(high << 4 | low)
            index += 3
        }
        // Resolve `.` and `..` as browsers do, including encoded ones.
        let resolved = RulePath.join(decoded.split(separator: slash), endsInSlash: decoded.last == slash)
        guard !hasEncodedSlash, let path = String(validating: resolved, as: UTF8.self) else { return .unrepresentable }
        return .path(path)
    }
}
