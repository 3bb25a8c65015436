/// A quote that word processors, chats and web pages put in place of a straight one. To TOML it is a letter like any other.
struct CurlyQuote {
    /// The quote as it stands in the file.
    let character: Character

    /// In the order of Unicode: those of English, German and French, accents and primes that look like one, and those of
    /// East Asia.
    private static let knownQuotes: [(sign: Character, bytes: [UInt8])] =
        "`«´»‘’‚‛“”„‟′″‹›「」『』〝〞〟＂＇｀".map { ($0, Array(String($0).utf8)) }

    /// The one that begins these bytes, if one does.
    init?(atStartOf bytes: ArraySlice<UInt8>) {
        guard let first = bytes.first, first >= 0x80 || first == UInt8(ascii: "`"),
            let match = Self.knownQuotes.first(where: { bytes.starts(with: $0.bytes) })
        else { return nil }
        character = match.sign
    }

    /// The first one among these bytes.
    init?(in bytes: ArraySlice<UInt8>) {
        let found = bytes.indices.lazy.compactMap { CurlyQuote(atStartOf: bytes[$0...]) }.first
        guard let found else { return nil }
        self = found
    }

    /// The one that stands for a straight quote in a text: at either end of it, or between two texts that have become one.
    init?(around text: String) {
        let isSingle: (Character) -> Bool = { "‘’‚‛`´′‹›＇｀".contains($0) }
        let ends = [text.first, text.last].compactMap { $0 }
        let character = ends.first { Self.isKnownQuote($0) } ?? text.first { Self.isKnownQuote($0) && !isSingle($0) }
        guard let character else { return nil }
        self.character = character
    }

    private static func isKnownQuote(_ character: Character) -> Bool { knownQuotes.contains { $0.sign == character } }

    /// What is wrong: a sentence without its full stop.
    var message: String {
        let isCurly = "‘’‚‛“”„‟".contains(character)
        return isCurly
            ? "\(character) is a curly quote; use a straight one (\")"
            : "\(character) isn't a straight quote (\")"
    }

    /// What to do.
    var advice: String {
        "Word processors and chat apps insert \(character) automatically. Replace it, and all others like it, with \"."
    }
}
