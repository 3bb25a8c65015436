/// Normalizes URL paths to the canonical form in which rules and requests are compared.
///
/// Percent-encoding is minimal (RFC 3986), consecutive slashes are merged, and `.` and `..` are resolved. An encoded
/// slash stays encoded, because it is part of a segment.
public enum RulePath {
    /// Returns the canonical form of a raw request or rule path. A `%` that starts no valid escape is taken literally.
    public static func canonical(_ text: some Collection<UInt8>) -> String {
        var endsInSlash = false
        for byte in text { endsInSlash = byte == slash }
        let segments = text.split(separator: slash).map { canonicalSegment($0) }
        return String(decoding: join(segments, endsInSlash: endsInSlash), as: UTF8.self)
    }

    /// Joins segments into a path, resolving `.` and `..` (RFC 3986 §5.2.4). The result never goes above the root.
    public static func join(_ segments: [some Collection<UInt8>], endsInSlash: Bool) -> [UInt8] {
        let isDot = segments.map { $0.elementsEqual(".".utf8) || $0.elementsEqual("..".utf8) }
        var kept: [Int] = []
        for index in segments.indices {
            if !isDot[index] {
                kept.append(index)
            } else if segments[index].count == 2 {
                _ = kept.popLast()
            }
        }
        var path: [UInt8] = []
        for index in kept { path += [slash] + segments[index] }
        if path.isEmpty || endsInSlash || isDot.last == true { path.append(slash) }
        return path
    }

    /// Percent-encodes an already decoded path as in the canonical form. A `%` in the input is a literal character.
    public static func canonical(decoded path: String) -> String {
        var text: [UInt8] = []
        text.reserveCapacity(path.utf8.count)
        for byte in path.utf8 { if isAllowedInPath(byte) { text.append(byte) } else { text += escape(byte) } }
        return String(decoding: text, as: UTF8.self)
    }

    /// Percent-decodes a canonical path for file lookup. Returns nil if no file can have that path.
    public static func decoded(_ canonical: String) -> String? {
        guard canonical.utf8.contains(percent) else { return canonical }
        guard let bytes = decodedBytes(canonical) else { return nil }
        return String(validating: bytes, as: UTF8.self)
    }

    /// Like ``decoded(_:)``, but bytes that aren't UTF-8 become U+FFFD.
    public static func decodedLossily(_ canonical: String) -> String? {
        guard let bytes = decodedBytes(canonical) else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func decodedBytes(_ canonical: String) -> [UInt8]? {
        var bytes: [UInt8] = []
        var rest = canonical.utf8[...]
        while let byte = rest.popFirst() {
            guard byte == percent else {
                bytes.append(byte)
                continue
            }
            guard let value = hexValue(of: rest.prefix(2)), value != slash, value != 0 else { return nil }
            bytes.append(value)
            rest = rest.dropFirst(2)
        }
        return bytes
    }

    /// Removes a trailing slash, unless the path is just `/`.
    static func withoutTrailingSlash(_ path: some Collection<UInt8>) -> [UInt8] {
        let bytes = Array(path)
        return bytes.count > 1 && bytes.last == slash ? Array(bytes.dropLast()) : bytes
    }

    /// Encodes a canonical path fragment as a query value by also escaping the query delimiters.
    static func asQueryValue(_ value: String) -> String {
        var encoded: [UInt8] = []
        for byte in value.utf8 {
            if "&=+;?".utf8.contains(byte) { encoded += escape(byte) } else { encoded.append(byte) }
        }
        return String(decoding: encoded, as: UTF8.self)
    }

    /// Converts a query value to a single canonical path segment.
    static func segment(fromQueryValue value: Substring) -> String {
        let withSpaces = value.utf8.map { $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }
        let pieces = withSpaces.split(separator: slash, omittingEmptySubsequences: false).map { canonicalSegment($0) }
        return String(decoding: Array(pieces.joined(separator: "%2F".utf8)), as: UTF8.self)
    }

    private static func canonicalSegment(_ raw: some Collection<UInt8>) -> [UInt8] {
        var segment: [UInt8] = []
        var rest = Array(raw)[...]
        while let byte = rest.popFirst() {
            var (value, isEncoded) = (byte, false)
            if byte == percent, let decoded = self.hexValue(of: rest.prefix(2)) {
                (value, isEncoded) = (decoded, true)
                rest = rest.dropFirst(2)
            }
            if isAllowedInPath(value), !isEncoded || value != slash {
                segment.append(value)
            } else {
                segment += escape(value)
            }
        }
        return segment
    }

    private static func hexValue(of digits: some Collection<UInt8>) -> UInt8? {
        guard digits.count == 2 else { return nil }
        return digits.reduce(UInt8?(0)) { number, digit in
            guard let number, let value = Character(UnicodeScalar(digit)).hexDigitValue else { return nil }
            return number << 4 | UInt8(value)
        }
    }

    /// Percent-encodes one byte.
    public static func escape(_ byte: UInt8) -> [UInt8] {
        [percent] + [byte >> 4, byte & 0xF].map { $0 < 10 ? $0 + UInt8(ascii: "0") : $0 - 10 + UInt8(ascii: "A") }
    }

    /// Whether a byte needs no percent-encoding in a path (RFC 3986 §3.3).
    private static func isAllowedInPath(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"):
            true
        default: "-._~!$&'()*+,;=:@/".utf8.contains(byte)
        }
    }

    static let slash = UInt8(ascii: "/")
    private static let percent = UInt8(ascii: "%")
}
