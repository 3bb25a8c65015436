/// An HTML start tag. Character references are not decoded.
struct HTMLTag {
    /// The lowercase element name.
    let name: String
    /// The values without their quotes, by lowercase name.
    private(set) var attributes: [String: String] = [:]

    /// The elements whose content a browser doesn't load as markup.
    private static let opaqueElements: Set<String> = ["script", "style", "textarea", "title", "template", "xmp"]

    /// Consumes a tag from after its `<` up to its `>`.
    private init(_ rest: inout ArraySlice<UInt8>) {
        func take(until isEnd: (UInt8) -> Bool) -> String {
            let text = rest.prefix { !isEnd($0) }
            rest = rest[text.endIndex...]
            return String(decoding: text, as: UTF8.self)
        }
        name = take { $0 <= 0x20 || "/>".utf8.contains($0) }.lowercased()
        while true {
            rest = rest.drop { $0 <= 0x20 || $0 == UInt8(ascii: "/") }
            guard let next = rest.first, next != UInt8(ascii: ">") else { return }
            let key = take { $0 <= 0x20 || "/>=".utf8.contains($0) }.lowercased()
            var value = ""
            rest = rest.drop { $0 <= 0x20 }
            if rest.first == UInt8(ascii: "=") {
                rest = rest.dropFirst().drop { $0 <= 0x20 }
                if let quote = rest.first, "\"'".utf8.contains(quote) {
                    rest = rest.dropFirst()
                    value = take { $0 == quote }
                    rest = rest.dropFirst()
                } else {
                    value = take { $0 <= 0x20 || $0 == UInt8(ascii: ">") }
                }
            }
            if attributes[key] == nil { attributes[key] = value }
        }
    }

    /// Returns the start tags of a page, except those in comments, scripts and other opaque elements.
    static func all(in html: String) -> [HTMLTag] {
        var tags: [HTMLTag] = []
        var rest = Array(html.utf8)[...]
        func lowercased(_ byte: UInt8) -> UInt8 { (0x41...0x5A).contains(byte) ? byte + 0x20 : byte }
        func skip(to end: String) {
            while !rest.isEmpty, !rest.starts(with: end.utf8, by: { lowercased($0) == $1 }) { rest = rest.dropFirst() }
        }
        while let start = rest.firstIndex(of: UInt8(ascii: "<")) {
            rest = rest[(start + 1)...]
            if rest.starts(with: "!--".utf8) {
                skip(to: "-->")
            } else if (0x61...0x7A).contains(lowercased(rest.first ?? 0)) {
                let tag = HTMLTag(&rest)
                tags.append(tag)
                if opaqueElements.contains(tag.name) { skip(to: "</" + tag.name) }
            }
        }
        return tags
    }
}
