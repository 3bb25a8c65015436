/// A file's text together with its encoding: UTF-8, or UTF-16 (which Windows calls "Unicode").
///
/// Edited text is written back in the same encoding, so that the user's editor still opens it as before.
public struct EncodedText: Hashable, Sendable {
    enum Encoding: Hashable, Sendable {
        case utf8
        case utf16(isLittleEndian: Bool)
    }

    /// The text, without a byte order mark.
    public var text: String
    /// The file's encoding.
    var encoding = Encoding.utf8
    /// Whether the file starts with a byte order mark (U+FEFF).
    var hasByteOrderMark = false

    /// Wraps new text, to be encoded as UTF-8.
    public init(_ text: String) { self.text = text }

    /// Decodes a file's bytes; nil if they aren't valid text in the detected encoding.
    public init?(_ bytes: [UInt8]) {
        let encoding: Encoding
        if bytes.starts(with: [0xFF, 0xFE]) {
            encoding = .utf16(isLittleEndian: true)
        } else if bytes.starts(with: [0xFE, 0xFF]) {
            encoding = .utf16(isLittleEndian: false)
        } else {
            encoding = Self.detectEncoding(bytes)
        }
        guard let text = Self.decode(bytes, in: encoding) else { return nil }
        self.encoding = encoding
        hasByteOrderMark = text.unicodeScalars.first == Self.byteOrderMark
        self.text = hasByteOrderMark ? String(text.unicodeScalars.dropFirst()) : text
    }

    /// The text in the file's original encoding.
    public var bytes: [UInt8] {
        let marked = hasByteOrderMark ? String(Self.byteOrderMark) + text : text
        guard case .utf16(let isLittleEndian) = encoding else { return Array(marked.utf8) }
        return marked.utf16.flatMap { unit in
            let (high, low) = (UInt8(unit >> 8), UInt8(truncatingIfNeeded: unit))
            return isLittleEndian ? [low, high] : [high, low]
        }
    }

    private static let byteOrderMark: Unicode.Scalar = "\u{FEFF}"

    /// Detects the encoding of a file without a byte order mark.
    ///
    /// Zero bytes indicate UTF-16. The right byte order is the one that yields a newline or `=` and no NUL.
    private static func detectEncoding(_ bytes: [UInt8]) -> Encoding {
        guard bytes.contains(0) else { return .utf8 }
        let matches = [true, false].map(Encoding.utf16).filter { encoding in
            guard let text = decode(bytes, in: encoding) else { return false }
            return !text.utf16.contains(0) && text.utf16.contains { [0x0A, 0x3D].contains($0) }
        }
        return matches.count == 1 ? matches[0] : .utf8
    }

    private static func decode(_ bytes: [UInt8], in encoding: Encoding) -> String? {
        guard case .utf16(let isLittleEndian) = encoding else { return String(validating: bytes, as: UTF8.self) }
        guard bytes.count.isMultiple(of: 2) else { return nil }
        let units = stride(from: 0, to: bytes.count, by: 2).map { index in
            let (first, second) = (UInt16(bytes[index]), UInt16(bytes[index + 1]))
            return isLittleEndian ? second << 8 | first : first << 8 | second
        }
        return String(validating: units, as: UTF16.self)
    }
}
