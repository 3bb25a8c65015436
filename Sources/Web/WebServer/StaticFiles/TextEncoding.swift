/// Detects the character encoding of a text file, so that `Content-Type` agrees with the file.
///
/// Browsers trust the header over the document, so `charset=utf-8` would garble an old page that declares another
/// encoding.
enum TextEncoding {
    /// The number of leading bytes examined. Like browsers, the search for a declaration covers only the first 1,024.
    static let sniffLength = 64 << 10
    private static let declarationSearchLength = 1024
    private static let utf8Suffix = "; charset=utf-8"

    /// Whether `mediaType` is a text type, whose charset must be detected from the file's first bytes.
    static func isText(_ mediaType: String) -> Bool { mediaType.hasSuffix(utf8Suffix) }

    /// The `Content-Type` for a text file whose extension implies `mediaType`.
    ///
    /// The charset is the declared one, or else UTF-8 if the bytes are valid UTF-8. Otherwise it is omitted and the
    /// browser guesses. `isWholeFile` means that `prefixBytes` is the entire file.
    static func contentType(_ mediaType: String, prefixBytes: [UInt8], isWholeFile: Bool) -> String {
        guard isText(mediaType) else { return mediaType }
        let type = String(mediaType.dropLast(utf8Suffix.count))
        let declaration = Array(prefixBytes.prefix(declarationSearchLength))
        if let encoding = encodingFromBOM(declaration) ?? declaredEncoding(in: declaration, of: type) {
            return "\(type); charset=\(encoding)"
        }
        return isUTF8(prefixBytes, isWholeFile: isWholeFile) ? mediaType : type
    }

    private static func encodingFromBOM(_ text: [UInt8]) -> String? {
        if text.starts(with: [0xEF, 0xBB, 0xBF]) { return "utf-8" }
        if text.starts(with: [0xFE, 0xFF]) { return "utf-16be" }
        return text.starts(with: [0xFF, 0xFE]) ? "utf-16le" : nil
    }

    private static func declaredEncoding(in text: [UInt8], of type: String) -> String? {
        switch type {
        case "text/html":
            var scan = EncodingPrescan(text)
            return utf16WithoutBOM(text) ?? scan.findEncoding() ?? xmlDeclaredEncoding(text)
        case "text/css": return cssDeclaredEncoding(text)
        case _ where type.hasSuffix("xml"): return utf16WithoutBOM(text) ?? xmlDeclaredEncoding(text)
        default: return nil
        }
    }

    /// Detects UTF-16 without a byte order mark from the zero bytes in a leading `<?x`.
    private static func utf16WithoutBOM(_ text: [UInt8]) -> String? {
        if text.starts(with: [0x3C, 0, 0x3F, 0, 0x78, 0]) { return "utf-16le" }
        return text.starts(with: [0, 0x3C, 0, 0x3F, 0, 0x78]) ? "utf-16be" : nil
    }

    /// The encoding in `<?xml version="1.0" encoding="iso-8859-1"?>` (XML §4.3.3), parsed as the HTML standard
    /// prescribes.
    private static func xmlDeclaredEncoding(_ text: [UInt8]) -> String? {
        guard text.starts(with: "<?xml".utf8), let end = text.firstIndex(of: UInt8(ascii: ">")),
            var rest = text[..<end].suffix(afterFirst: "encoding")
        else { return nil }
        rest = rest.drop { $0 <= 0x20 }
        guard rest.popFirst() == UInt8(ascii: "=") else { return nil }
        rest = rest.drop { $0 <= 0x20 }
        guard let quote = rest.popFirst(), quote == UInt8(ascii: "\"") || quote == UInt8(ascii: "'"),
            let close = rest.firstIndex(of: quote)
        else { return nil }
        return EncodingLabels.encoding(named: rest[..<close])
    }

    /// The encoding in a leading `@charset "iso-8859-1";` rule (CSS Syntax §3.2).
    private static func cssDeclaredEncoding(_ text: [UInt8]) -> String? {
        let start = "@charset \"".utf8
        guard text.starts(with: start) else { return nil }
        let label = text.dropFirst(start.count).prefix { $0 != UInt8(ascii: "\"") }
        guard text[label.endIndex...].starts(with: "\";".utf8) else { return nil }
        return EncodingLabels.encoding(named: label)
    }

    /// Whether `text` is valid UTF-8. Unless `isWholeFile` is set, it may end in the middle of a character.
    private static func isUTF8(_ text: [UInt8], isWholeFile: Bool) -> Bool {
        do throws(UTF8.ValidationError) {
            _ = try UTF8Span(validating: text.span)
            return true
        } catch {
            return !isWholeFile && error.kind == .truncatedScalar && error.byteOffsets.upperBound == text.count
        }
    }
}

extension ArraySlice<UInt8> {
    /// The bytes after the first occurrence of `marker`; nil if it doesn't occur.
    func suffix(afterFirst marker: StaticString) -> ArraySlice<UInt8>? {
        marker.withUTF8Buffer { marker in
            indices.first { self[$0...].starts(with: marker) }.map { self[($0 + marker.count)...] }
        }
    }
}
