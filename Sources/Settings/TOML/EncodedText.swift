/// A text as somebody's editor has saved it: in UTF-8, or in the UTF-16 that Windows calls Unicode.
///
/// What is changed in it is written in the same form, so that the editor finds its file as it was.
public struct EncodedText: Hashable, Sendable {
    /// How the text stands in the file.
    enum Encoding: Hashable, Sendable {
        case utf8
        case utf16(isLittleEndian: Bool)
    }

    /// The text, without the mark that may stand before it.
    public var text: String
    /// How it stands in the file.
    var encoding = Encoding.utf8
    /// Whether a byte-order mark stands before it (U+FEFF).
    var hasByteOrderMark = false

    /// A new text.
    public init(_ text: String) { self.text = text }

    /// Reads the bytes of a file; nil if they are no text in a form that is certain.
    public init?(_ bytes: [UInt8]) {
        let encoding: Encoding
        if bytes.starts(with: [0xFF, 0xFE]) {
            encoding = .utf16(isLittleEndian: true)
        } else if bytes.starts(with: [0xFE, 0xFF]) {
            encoding = .utf16(isLittleEndian: false)
        } else {
            encoding = Self.detectEncoding(bytes)
        }
        guard let text = Self.decode(of: bytes, in: encoding) else { return nil }
        self.encoding = encoding
        hasByteOrderMark = text.unicodeScalars.first == Self.byteOrderMark
        self.text = hasByteOrderMark ? String(text.unicodeScalars.dropFirst()) : text
    }

    /// The file's bytes with this text.
    public var bytes: [UInt8] {
        let marked = hasByteOrderMark ? String(Self.byteOrderMark) + text : text
        guard case .utf16(let isLittleEndian) = encoding else { return Array(marked.utf8) }
        return marked.utf16.flatMap { unit in
            let (high, low) = (UInt8(unit >> 8), UInt8(truncatingIfNeeded: unit))
            return isLittleEndian ? [low, high] : [high, low]
        }
    }

    private static let byteOrderMark: Unicode.Scalar = "\u{FEFF}"

    /// Without a mark UTF-16 shows by its zero bytes, which no text in UTF-8 has: read in the right order it has lines, or
    /// what every setting has, and no zero; in the wrong one it has neither.
    private static func detectEncoding(_ bytes: [UInt8]) -> Encoding {
        guard bytes.contains(0) else { return .utf8 }
        let matches = [true, false].map(Encoding.utf16).filter { encoding in
            guard let text = decode(of: bytes, in: encoding) else { return false }
            return !text.utf16.contains(0) && text.utf16.contains { [0x0A, 0x3D].contains($0) }
        }
        return matches.count == 1 ? matches[0] : .utf8
    }

    private static func decode(of bytes: [UInt8], in encoding: Encoding) -> String? {
        guard case .utf16(let isLittleEndian) = encoding else { return String(validating: bytes, as: UTF8.self) }
        guard bytes.count.isMultiple(of: 2) else { return nil }
        let units = stride(from: 0, to: bytes.count, by: 2).map { index in
            let (first, second) = (UInt16(bytes[index]), UInt16(bytes[index + 1]))
            return isLittleEndian ? second << 8 | first : first << 8 | second
        }
        return String(validating: units, as: UTF16.self)
    }
}
