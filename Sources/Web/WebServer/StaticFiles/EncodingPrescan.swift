internal import HTTPCore

/// Finds the encoding that an HTML page declares in `<meta charset>` or `<meta http-equiv=content-type>`.
///
/// Implements "prescan a byte stream to determine its encoding" from the HTML standard, so it agrees with browsers: it
/// ignores comments, attributes of other tags, and duplicate attributes.
struct EncodingPrescan {
    private let bytes: [UInt8]
    private var position = 0

    private var currentByte: UInt8? { position < bytes.count ? bytes[position] : nil }

    /// `bytes` is the prefix of the page to scan.
    init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// Scans for the declared encoding; nil if the page declares none that browsers know.
    mutating func findEncoding() -> String? {
        while let currentByte {
            if currentByte == UInt8(ascii: "<"), let found = scanMarkup() { return found }
            position += 1
        }
        return nil
    }

    /// Advances to the end of the current tag or comment, and returns the encoding if it declares one.
    private mutating func scanMarkup() -> String? {
        if isAt("<!--") {
            // `<!-->` is a whole comment.
            position = bytes[(position + 2)...].suffix(afterFirst: "-->").map { $0.startIndex - 1 } ?? bytes.count
        } else if isAt("<meta"), let next = bytes[(position + 5)...].first, next.isHTMLWhitespace || next == slash {
            position += 5
            return scanMetaTag()
        } else if isAtTag {
            skip { !$0.isHTMLWhitespace && $0 != UInt8(ascii: ">") }
            while readAttribute() != nil {}
        } else if isAt("<!") || isAt("</") || isAt("<?") {
            skip { $0 != UInt8(ascii: ">") }
        }
        return nil
    }

    private mutating func scanMetaTag() -> String? {
        var names: Set<String> = []
        var isContentType = false
        var encoding: String?
        // An encoding in `content` counts only with `http-equiv=content-type`. Nil until an encoding is found.
        var needsContentType: Bool?
        while let (name, value) = readAttribute() {
            guard names.insert(name).inserted else { continue }
            switch name {
            case "http-equiv": isContentType = value.elementsEqual("content-type".utf8)
            case "charset": (encoding, needsContentType) = (EncodingLabels.encoding(named: value), false)
            case "content":
                if needsContentType == nil, let found = Self.encoding(inContent: value) {
                    (encoding, needsContentType) = (found, true)
                }
            default: break
            }
        }
        // Ignore a tag that is cut off by the end of the prefix.
        guard currentByte != nil, let needsContentType, isContentType || !needsContentType else { return nil }
        return encoding
    }

    /// Reads the next attribute of the current tag, lowercased; nil at the end of the tag.
    private mutating func readAttribute() -> (name: String, value: ArraySlice<UInt8>)? {
        skip { $0.isHTMLWhitespace || $0 == slash }
        guard let first = currentByte, first != UInt8(ascii: ">") else { return nil }
        let start = position
        position += 1
        skip { !$0.isHTMLWhitespace && ![slash, UInt8(ascii: ">"), UInt8(ascii: "=")].contains($0) }
        let name = String(decoding: bytes[start..<position].map(\.lowercased), as: UTF8.self)
        skip(while: \.isHTMLWhitespace)
        guard currentByte == UInt8(ascii: "=") else { return (name, []) }
        position += 1
        skip(while: \.isHTMLWhitespace)
        return (name, readAttributeValue()[...])
    }

    private mutating func readAttributeValue() -> [UInt8] {
        let quote = currentByte.flatMap { [UInt8(ascii: "\""), UInt8(ascii: "'")].contains($0) ? $0 : nil }
        if quote != nil { position += 1 }
        let start = position
        skip { quote == nil ? !$0.isHTMLWhitespace && $0 != UInt8(ascii: ">") : $0 != quote }
        defer { if quote != nil { position += 1 } }
        return bytes[start..<position].map(\.lowercased)
    }

    /// Leniently extracts the charset from a value such as `text/html; charset=iso-8859-1`.
    private static func encoding(inContent content: ArraySlice<UInt8>) -> String? {
        var rest = content
        while let found = rest.suffix(afterFirst: "charset") {
            rest = found.drop(while: \.isHTMLWhitespace)
            guard rest.first == UInt8(ascii: "=") else { continue }
            let value = rest.dropFirst().drop(while: \.isHTMLWhitespace)
            guard let quote = value.first, quote == UInt8(ascii: "\"") || quote == UInt8(ascii: "'") else {
                return EncodingLabels.encoding(named: value.prefix { !$0.isHTMLWhitespace && $0 != UInt8(ascii: ";") })
            }
            let end = value.dropFirst().firstIndex(of: quote)
            return end.flatMap { EncodingLabels.encoding(named: value[..<$0].dropFirst()) }
        }
        return nil
    }

    private mutating func skip(while isSkipped: (UInt8) -> Bool) {
        while let currentByte, isSkipped(currentByte) { position += 1 }
    }

    /// Whether the input continues with `text`, ignoring case. `text` must be lowercase.
    private func isAt(_ text: String) -> Bool {
        bytes[position...].prefix(text.utf8.count).lazy.map(\.lowercased).elementsEqual(text.utf8)
    }

    /// Whether the current `<` starts an opening or closing tag.
    private var isAtTag: Bool {
        let rest = bytes[(position + 1)...]
        let name = rest.first == slash ? rest.dropFirst() : rest
        return name.first.map { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0.lowercased) } ?? false
    }
}

private let slash = UInt8(ascii: "/")
