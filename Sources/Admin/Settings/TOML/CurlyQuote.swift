/// A typographic quote that word processors, chat apps and web pages substitute for a straight one. TOML treats it as
/// an ordinary character.
struct CurlyQuote {
    /// The quote character found in the file.
    let character: Character

    /// The recognized characters in Unicode order: English, German, French and East Asian quotes, plus look-alike
    /// accents and primes.
    private static let knownQuotes: [(character: Character, bytes: [UInt8])] =
        "`«´»‘’‚‛“”„‟′″‹›「」『』〝〞〟＂＇｀".map { ($0, Array(String($0).utf8)) }

    /// Matches a quote at the start of `bytes`.
    init?(atStartOf bytes: ArraySlice<UInt8>) {
        guard let first = bytes.first, first >= 0x80 || first == UInt8(ascii: "`"),
            let match = Self.knownQuotes.first(where: { bytes.starts(with: $0.bytes) })
        else { return nil }
        character = match.character
    }

    /// Finds the first quote in `bytes`.
    init?(in bytes: ArraySlice<UInt8>) {
        let found = bytes.indices.lazy.compactMap { CurlyQuote(atStartOf: bytes[$0...]) }.first
        guard let found else { return nil }
        self = found
    }

    /// Finds a quote that was meant as a string delimiter: at either end of `text`, or a double quote inside it where
    /// two strings have merged.
    init?(around text: String) {
        let isSingle: (Character) -> Bool = { "‘’‚‛`´′‹›＇｀".contains($0) }
        let ends = [text.first, text.last].compactMap { $0 }
        let character = ends.first { Self.isKnownQuote($0) } ?? text.first { Self.isKnownQuote($0) && !isSingle($0) }
        guard let character else { return nil }
        self.character = character
    }

    private static func isKnownQuote(_ character: Character) -> Bool {
        knownQuotes.contains { $0.character == character }
    }

    /// The error message, without a full stop.
    var message: String {
        let isCurly = "‘’‚‛“”„‟".contains(character)
        return isCurly
            ? "\(character) is a curly quote; use a straight one (\")"
            : "\(character) isn't a straight quote (\")"
    }

    /// The suggested fix.
    var advice: String {
        "Word processors and chat apps insert \(character) automatically. Replace it, and all others like it, with \"."
    }
}
