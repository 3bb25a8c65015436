/// An HTML start tag, parsed only as far as ``SiteGenerator`` needs: an attribute value ends at whitespace.
struct HTMLTag {
    /// The lowercase element name.
    let name: String
    /// The values without their quotes, by lowercase name.
    let attributes: [String: String]

    /// Parses the text between `<` and `>`.
    private init(_ text: Substring) {
        let words: [Substring] = text.split(whereSeparator: { $0.isWhitespace })
        var attributes: [String: String] = [:]
        for word in words.dropFirst() {
            let key: Substring = word.prefix(while: { $0 != "=" })
            let quoted: Substring = word[key.endIndex...].dropFirst()
            let value: Substring = quoted.drop(while: Self.isQuote).prefix(while: { !Self.isQuote($0) })
            attributes[key.lowercased()] = String(value)
        }
        self.name = words.first?.lowercased() ?? ""
        self.attributes = attributes
    }

    private static func isQuote(_ character: Character) -> Bool { character == "\"" || character == "'" }

    /// Returns the start tags of a page, except those in comments.
    static func all(in html: String) -> [HTMLTag] {
        var tags: [HTMLTag] = []
        var rest: Substring = html[...]
        while let start = rest.firstIndex(of: "<") {
            rest = rest[start...].dropFirst()
            if rest.hasPrefix("!--") {
                guard let end = rest.firstRange(of: "-->") else { break }
                rest = rest[end.upperBound...]
            } else if rest.first?.isLetter == true {
                let text: Substring = rest.prefix(while: { $0 != ">" })
                tags.append(HTMLTag(text))
                rest = rest[text.endIndex...]
            }
        }
        return tags
    }
}
