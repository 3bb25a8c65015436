internal import HTTPCore
internal import SiteRules

/// The path prefix at which an app is mounted.
@usableFromInline package struct PathPrefix: Sendable {
    /// The decoded prefix without a trailing slash. Empty for `/`.
    @usableFromInline let bytes: [UInt8]
    /// The percent-encoded prefix.
    package let encoded: String

    init(_ path: String) {
        bytes = path == "/" ? [] : Array(path.utf8)
        encoded = path == "/" ? "" : RulePath.canonical(decoded: path)
    }

    /// The length in bytes. A longer prefix is more specific.
    @inlinable package var length: Int { bytes.count }

    /// The number of path segments.
    package var depth: Int { bytes.count { $0 == UInt8(ascii: "/") } }

    /// Whether a decoded path equals the prefix or lies below it.
    func contains(_ range: Range<Int>, of path: Span<UInt8>) -> Bool {
        guard range.count >= bytes.count else { return false }
        for offset in bytes.indices where path[range.lowerBound + offset] != bytes[offset] { return false }
        return range.count == bytes.count || path[range.lowerBound + bytes.count] == UInt8(ascii: "/")
    }

    /// The range after the prefix in a path as the client sent it, where the prefix may be percent-encoded or have
    /// doubled slashes. The remainder is not normalized, because `/https://example.org` and `%2F` mean something to
    /// apps.
    package func remainder(of range: Range<Int>, in raw: Span<UInt8>) -> Range<Int> {
        var (index, matched) = (range.lowerBound, 0)
        while matched < bytes.count, index < range.upperBound {
            var (byte, width) = (raw[index], 1)
            if byte == UInt8(ascii: "%"), index + 2 < range.upperBound, let high = raw[index + 1].hexadecimalValue,
                let low = raw[index + 2].hexadecimalValue
            {
                (byte, width) = (high << 4 | low, 3)
            }
            if byte == bytes[matched] { matched += 1 }
            index += width
        }
        // Many apps would read `//x/a` as the path `/a` of the host `x`.
        let slash = UInt8(ascii: "/")
        while index + 1 < range.upperBound, raw[index] == slash, raw[index + 1] == slash { index += 1 }
        return index..<range.upperBound
    }
}
