internal import HTTPCore

/// A `Range` header, resolved against a representation of known size (RFC 9110 §14.1.2, §14.2).
enum ByteRange: Equatable {
    /// The whole representation: the header is invalid or has several ranges.
    case whole
    /// A non-empty range of bytes.
    case part(Range<UInt64>)
    /// The range lies outside the representation (416).
    case unsatisfiable

    init(_ value: Range<Int>, of bytes: Span<UInt8>, size: UInt64) {
        self = Self.parse(value, of: bytes, size: size) ?? .whole
    }

    /// Returns nil unless the value is `bytes=` followed by a single range.
    private static func parse(_ value: Range<Int>, of bytes: Span<UInt8>, size: UInt64) -> ByteRange? {
        let start = value.lowerBound
        guard value.count > 6, bytes.matchesIgnoringCase(start..<start + 6, "bytes=") else { return nil }
        let range = bytes.trimmed(start + 6..<value.upperBound)
        guard let dash = bytes.firstIndex(of: UInt8(ascii: "-"), in: range) else { return nil }
        let before = range.lowerBound..<dash
        let after = dash + 1..<range.upperBound
        guard before.isEmpty || isNumber(before, of: bytes), after.isEmpty || isNumber(after, of: bytes) else {
            return nil
        }
        // A number beyond 64 bits is beyond the end of any file.
        let last = bytes.decimal(after) ?? .max
        guard !before.isEmpty else { return after.isEmpty ? nil : suffix(last, size: size) }
        let first = bytes.decimal(before) ?? .max
        guard first <= last else { return nil }
        // Some clients send a range with every request, and an empty file must not be an error.
        guard first < size else { return size == 0 ? .whole : .unsatisfiable }
        return .part(first..<min(last, size - 1) + 1)
    }

    /// The last `length` bytes. An empty file is sent whole, because a 206 can't express an empty range.
    private static func suffix(_ length: UInt64, size: UInt64) -> ByteRange {
        if length == 0 { return .unsatisfiable }
        return size == 0 ? .whole : .part(size - min(length, size)..<size)
    }

    private static func isNumber(_ range: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        for index in range where !bytes[index].isDigit { return false }
        return !range.isEmpty
    }
}
