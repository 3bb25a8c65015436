internal import SiteRules

/// The path of a request, decoded once (RFC 3986 §2.1), without `.` and `..` (§5.2.4). Repeated slashes count as one: many sites have
/// links such as `//css/site.css`, and other web servers follow them. Whoever judges by the path judges by what is looked up.
enum DecodedPath: Equatable {
    /// Look this up.
    case path(String)
    /// Well-formed, but no file can have it: it is not UTF-8, or a name in it has a slash.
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

    /// Whether the path is what it says, as most are: ASCII without `%`, repeated slashes and names that begin with a dot.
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
            // Decoded, it would be taken for a separator, which it is not.
            hasEncodedSlash = hasEncodedSlash || high << 4 | low == slash
            decoded.append(high << 4 | low)
            index += 3
        }
        // Browsers resolve `.` and `..` before they ask, also encoded ones.
        let resolved = RulePath.join(decoded.split(separator: slash), endsInSlash: decoded.last == slash)
        guard !hasEncodedSlash, let path = String(validating: resolved, as: UTF8.self) else { return .unrepresentable }
        return .path(path)
    }
}
