/// Looks for what an HTML page says about its own encoding: `<meta charset>`, or `<meta http-equiv=content-type>`.
///
/// It goes the way that the HTML standard prescribes to browsers before they parse a page ("prescan a byte stream to
/// determine its encoding"), so it finds what they find: nothing in comments, in attributes of other tags, or twice.
struct EncodingPrescan {
    private let bytes: [UInt8]
    private var position = 0

    private var byte: UInt8? { position < bytes.count ? bytes[position] : nil }

    /// `bytes` is the beginning of a page, as far as it is to be looked at.
    init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// The encoding that the page names; nil if it names none that browsers know.
    mutating func findEncoding() -> String? {
        while let byte {
            if byte == UInt8(ascii: "<"), let found = scanMarkup() { return found }
            position += 1
        }
        return nil
    }

    /// Goes to the end of the tag or comment that begins here. Gives the encoding if it names one.
    private mutating func scanMarkup() -> String? {
        if isAt("<!--") {
            // `<!-->` is a whole comment.
            position = bytes[(position + 2)...].after("-->").map { $0.startIndex - 1 } ?? bytes.count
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
        // An encoding in `content` counts only beside `http-equiv=content-type`. Nil: there is no encoding yet.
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
        // A tag that does not end within these bytes says nothing.
        guard byte != nil, let needsContentType, isContentType || !needsContentType else { return nil }
        return encoding
    }

    /// The next attribute of this tag, in lower case; nil at the tag's end.
    private mutating func readAttribute() -> (name: String, value: ArraySlice<UInt8>)? {
        skip { $0.isHTMLWhitespace || $0 == slash }
        guard let first = byte, first != UInt8(ascii: ">") else { return nil }
        let start = position
        position += 1
        skip { !$0.isHTMLWhitespace && ![slash, UInt8(ascii: ">"), UInt8(ascii: "=")].contains($0) }
        let name = String(decoding: bytes[start..<position].map(\.lowercased), as: UTF8.self)
        skip(while: \.isHTMLWhitespace)
        guard byte == UInt8(ascii: "=") else { return (name, []) }
        position += 1
        skip(while: \.isHTMLWhitespace)
        return (name, readAttributeValue()[...])
    }

    private mutating func readAttributeValue() -> [UInt8] {
        let quote = byte.flatMap { [UInt8(ascii: "\""), UInt8(ascii: "'")].contains($0) ? $0 : nil }
        if quote != nil { position += 1 }
        let start = position
        skip { quote == nil ? !$0.isHTMLWhitespace && $0 != UInt8(ascii: ">") : $0 != quote }
        defer { if quote != nil { position += 1 } }
        return bytes[start..<position].map(\.lowercased)
    }

    /// `text/html; charset=iso-8859-1`, in all the ways in which people have written it.
    private static func encoding(inContent content: ArraySlice<UInt8>) -> String? {
        var rest = content
        while let found = rest.after("charset") {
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
        while let byte, isSkipped(byte) { position += 1 }
    }

    /// Whether these letters, in lower case, are next, whatever the case of the page's own.
    private func isAt(_ text: String) -> Bool {
        bytes[position...].prefix(text.utf8.count).lazy.map(\.lowercased).elementsEqual(text.utf8)
    }

    /// Whether a letter is next, perhaps after a slash.
    private var isAtTag: Bool {
        let rest = bytes[(position + 1)...]
        let name = rest.first == slash ? rest.dropFirst() : rest
        return name.first.map { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0.lowercased) } ?? false
    }
}

private let slash = UInt8(ascii: "/")
