/// Finds out in which encoding a text is written, so that the header says what the text says.
///
/// Browsers believe the header before the page: an old page that names its own encoding would be garbled by
/// `charset=utf-8`.
enum TextEncoding {
    /// So much of a text is looked at. What a text says about itself, browsers look for in its first 1,024 bytes.
    static let sniffLength = 64 << 10
    private static let declarationSearchLength = 1024
    private static let utf8Suffix = "; charset=utf-8"

    /// Whether the type is one of text, for which the beginning of the file must be known.
    static func isText(_ mediaType: String) -> Bool { mediaType.hasSuffix(utf8Suffix) }

    /// The value for `Content-Type` of a text whose type is `mediaType` by its name.
    ///
    /// The encoding is what the text declares, else UTF-8 if it is that. Otherwise none is named, and the browser guesses.
    /// `isWhole`: there is no more than this beginning.
    static func contentType(_ mediaType: String, prefixBytes: [UInt8], isWhole: Bool) -> String {
        guard isText(mediaType) else { return mediaType }
        let type = String(mediaType.dropLast(utf8Suffix.count))
        let declaration = Array(prefixBytes.prefix(declarationSearchLength))
        if let encoding = encodingFromBOM(declaration) ?? declaredEncoding(in: declaration, of: type) {
            return "\(type); charset=\(encoding)"
        }
        return isUTF8(prefixBytes, isWhole: isWhole) ? mediaType : type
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

    /// UTF-16 that begins with `<?x`: the zeros tell.
    private static func utf16WithoutBOM(_ text: [UInt8]) -> String? {
        if text.starts(with: [0x3C, 0, 0x3F, 0, 0x78, 0]) { return "utf-16le" }
        return text.starts(with: [0, 0x3C, 0, 0x3F, 0, 0x78]) ? "utf-16be" : nil
    }

    /// `<?xml version="1.0" encoding="iso-8859-1"?>` (XML §4.3.3), read as the HTML standard tells browsers to.
    private static func xmlDeclaredEncoding(_ text: [UInt8]) -> String? {
        guard text.starts(with: "<?xml".utf8), let end = text.firstIndex(of: UInt8(ascii: ">")),
            var rest = text[..<end].after("encoding")
        else { return nil }
        rest = rest.drop { $0 <= 0x20 }
        guard rest.popFirst() == UInt8(ascii: "=") else { return nil }
        rest = rest.drop { $0 <= 0x20 }
        guard let quote = rest.popFirst(), quote == UInt8(ascii: "\"") || quote == UInt8(ascii: "'"),
            let close = rest.firstIndex(of: quote)
        else { return nil }
        return EncodingLabels.encoding(named: rest[..<close])
    }

    /// `@charset "iso-8859-1";` as the very first bytes (CSS Syntax §3.2).
    private static func cssDeclaredEncoding(_ text: [UInt8]) -> String? {
        let start = "@charset \"".utf8
        guard text.starts(with: start) else { return nil }
        let label = text.dropFirst(start.count).prefix { $0 != UInt8(ascii: "\"") }
        guard text[label.endIndex...].starts(with: "\";".utf8) else { return nil }
        return EncodingLabels.encoding(named: label)
    }

    /// Whether these bytes are UTF-8. What is cut off in the middle of a character may be.
    private static func isUTF8(_ text: [UInt8], isWhole: Bool) -> Bool {
        do throws(UTF8.ValidationError) {
            _ = try UTF8Span(validating: text.span)
            return true
        } catch {
            return !isWhole && error.kind == .truncatedScalar && error.byteOffsets.upperBound == text.count
        }
    }
}

extension ArraySlice<UInt8> {
    /// What follows the first place where these letters are; nil if they are not there.
    func after(_ marker: StaticString) -> ArraySlice<UInt8>? {
        marker.withUTF8Buffer { marker in
            indices.first { self[$0...].starts(with: marker) }.map { self[($0 + marker.count)...] }
        }
    }
}
