public import Glibc
public import NIOCore

/// The character classes of HTTP (RFC 9110 §5.6.2, RFC 5234) that requests are checked against.
extension UInt8 {
    /// Whether this byte is allowed in a token, such as a method or a header name.
    @inlinable package var isTokenCharacter: Bool {
        switch self {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "!"), UInt8(ascii: "#")...UInt8(ascii: "'"),
            UInt8(ascii: "*"), UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."),
            UInt8(ascii: "^")...UInt8(ascii: "`"), UInt8(ascii: "|"), UInt8(ascii: "~"):
            true
        default: false
        }
    }

    @inlinable package var isDigit: Bool { self >= UInt8(ascii: "0") && self <= UInt8(ascii: "9") }

    /// Whether this is a space or a tab, the optional whitespace around a header value.
    @inlinable package var isBlank: Bool { self == UInt8(ascii: " ") || self == UInt8(ascii: "\t") }

    /// Whether this is a control character other than tab. These are forbidden in the request line and headers.
    @inlinable package var isControl: Bool { (self < 0x20 && self != UInt8(ascii: "\t")) || self == 0x7F }

    /// The ASCII lowercase form; other bytes are unchanged.
    @inlinable package var lowercased: UInt8 {
        self >= UInt8(ascii: "A") && self <= UInt8(ascii: "Z") ? self | 0x20 : self
    }

    /// The value of a hexadecimal digit.
    @inlinable package var hexadecimalValue: UInt8? {
        switch self {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): self - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): self - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): self - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}

extension Span<UInt8> {
    /// Whether the bytes in `range` equal `text`.
    @inlinable package func matches(_ range: Range<Int>, _ text: StaticString) -> Bool {
        guard range.count == text.utf8CodeUnitCount else { return false }
        return text.withUTF8Buffer { expected in
            for offset in 0..<expected.count where self[range.lowerBound + offset] != expected[offset] { return false }
            return true
        }
    }

    /// Whether the bytes in `range` equal `text`, ignoring ASCII case. `text` must be lowercase.
    @inlinable package func matchesIgnoringCase(_ range: Range<Int>, _ text: StaticString) -> Bool {
        guard range.count == text.utf8CodeUnitCount else { return false }
        return text.withUTF8Buffer { expected in
            for offset in 0..<expected.count
            where self[range.lowerBound + offset].lowercased != expected[offset] { return false }
            return true
        }
    }

    /// The range without spaces and tabs at its ends.
    @inlinable package func trimmed(_ range: Range<Int>) -> Range<Int> {
        var start = range.lowerBound
        var end = range.upperBound
        while start < end, self[start].isBlank { start += 1 }
        while end > start, self[end - 1].isBlank { end -= 1 }
        return start..<end
    }

    /// The first position of `byte` in `range`.
    @inlinable package func firstIndex(of byte: UInt8, in range: Range<Int>) -> Int? {
        withUnsafeBufferPointer { bytes in
            let part = UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(bytes)[range])
            return part.baseAddress.flatMap { start in
                memchr(start, Int32(byte), part.count).map { range.lowerBound + (UnsafeRawPointer($0) - start) }
            }
        }
    }

    /// The first position of a control character in `range`.
    @inlinable package func firstControlIndex(in range: Range<Int>) -> Int? {
        let (ones, highBits) = (UInt64.max / 0xFF, UInt64.max / 0xFF * 0x80)
        var index = range.lowerBound
        // Skips eight bytes at a time. A subtraction borrows, and so sets a high bit, only where a byte is too low.
        while index + 8 <= range.upperBound {
            let word = bytes.unsafeLoadUnaligned(fromByteOffset: index, as: UInt64.self)
            let isBelowSpace = (word &- ones * 0x20) & ~word
            let isDelete = ((word ^ ones * 0x7F) &- ones) & ~word
            guard (isBelowSpace | isDelete) & highBits == 0 else { break }
            index += 8
        }
        while index < range.upperBound {
            if self[index].isControl { return index }
            index += 1
        }
        return nil
    }

    /// Parses `range` as a decimal number; nil if it is empty, contains a non-digit, or overflows.
    @inlinable package func decimal(_ range: Range<Int>) -> UInt64? {
        guard !range.isEmpty else { return nil }
        var value: UInt64 = 0
        for index in range {
            guard self[index].isDigit else { return nil }
            let (product, overflow) = value.multipliedReportingOverflow(by: 10)
            let (sum, carry) = product.addingReportingOverflow(UInt64(self[index] - UInt8(ascii: "0")))
            guard !overflow, !carry else { return nil }
            value = sum
        }
        return value
    }

    /// Decodes `range` as UTF-8, replacing invalid sequences with U+FFFD.
    @inlinable package func text(_ range: Range<Int>) -> String {
        withUnsafeBufferPointer { String(decoding: $0[range], as: UTF8.self) }
    }

    /// The bytes in `range` with everything except visible ASCII percent-encoded, safe for a response header.
    package func percentEncodedText(_ range: Range<Int>) -> String {
        var encoded: [UInt8] = []
        encoded.reserveCapacity(range.count)
        for index in range {
            let byte = self[index]
            if byte > 0x20, byte < 0x7F {
                encoded.append(byte)
            } else {
                encoded.append(UInt8(ascii: "%"))
                encoded += [byte >> 4, byte & 0xF].map {
                    $0 < 10 ? $0 + UInt8(ascii: "0") : $0 - 10 + UInt8(ascii: "A")
                }
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }
}

extension ByteBuffer {
    /// Appends a range of `bytes`.
    @inlinable package mutating func write(_ range: Range<Int>, of bytes: Span<UInt8>) {
        _ = bytes.extracting(range).withUnsafeBytes { writeBytes($0) }
    }
}
