/// Parses the values that `TOMLNode.line` writes, and the dotted paths that commands take.
///
/// Values also come from other nodes and homes, and toml++ aborts on some malformed input (see `SyntaxPrecheck`).
struct LineParser {
    /// One part of a dotted path.
    struct Part {
        let text: String
        let isQuoted: Bool
    }

    private static let maxDepth = 16
    private static let escapes: [Unicode.Scalar: Unicode.Scalar] = [
        "\"": "\"", "\\": "\\", "b": "\u{8}", "t": "\t", "n": "\n", "f": "\u{C}", "r": "\r",
    ]

    private var rest: ArraySlice<Unicode.Scalar>

    private init(_ text: String) { rest = ArraySlice(text.unicodeScalars) }

    /// Parses one value; nil if it is malformed or nested more than 16 levels deep.
    static func value(_ text: String) -> TOMLNode? {
        var parser = LineParser(text)
        let node = parser.readValue(depth: 0)
        return parser.rest.isEmpty ? node : nil
    }

    /// Splits a dotted path; nil if it is malformed. Unlike in TOML, only dots and `=` need quotes.
    static func path(_ text: String) -> [Part]? {
        var parser = LineParser(text)
        var parts: [Part] = []
        repeat {
            let isQuoted = parser.isAtQuote
            guard let text = isQuoted ? parser.readString() : parser.readWord(until: ".=\"") else { return nil }
            parts.append(Part(text: text, isQuoted: isQuoted))
        } while parser.skip(".")
        return parser.rest.isEmpty ? parts : nil
    }

    private var isAtQuote: Bool { rest.first == "\"" || rest.first == "'" }

    private mutating func readValue(depth: Int) -> TOMLNode? {
        guard depth < Self.maxDepth else { return nil }
        if isAtQuote { return readString().map(TOMLNode.string) }
        if skip("[") { return readArray(depth: depth + 1) }
        if skip("{") { return readTable(depth: depth + 1) }
        guard let word = readWord(until: " ,]}") else { return nil }
        if let flag = Bool(word) { return .boolean(flag) }
        if let number = Int64(word) { return .integer(number) }
        return Double(word).map { .float($0.isNaN ? .nan : $0) }
    }

    private mutating func readArray(depth: Int) -> TOMLNode? {
        var elements: [TOMLNode] = []
        while !skip("]") {
            guard elements.isEmpty || skip(","), let element = readValue(depth: depth) else { return nil }
            elements.append(element)
        }
        return .array(elements)
    }

    private mutating func readTable(depth: Int) -> TOMLNode? {
        var fields: [String: TOMLNode] = [:]
        while !skip("}") {
            guard fields.isEmpty || skip(","), let key = isAtQuote ? readString() : readWord(until: " .=,}"),
                skip("="), let value = readValue(depth: depth), fields.updateValue(value, forKey: key) == nil
            else { return nil }
        }
        return .table(fields)
    }

    /// Reads a basic or a literal string, starting at its opening quote.
    private mutating func readString() -> String? {
        let quote = rest.popFirst()
        var text = ""
        while let scalar = rest.popFirst() {
            if scalar == quote { return text }
            guard let next = scalar == "\\" && quote == "\"" ? readEscape() : scalar else { return nil }
            text.unicodeScalars.append(next)
        }
        return nil
    }

    private mutating func readEscape() -> Unicode.Scalar? {
        guard let letter = rest.popFirst() else { return nil }
        guard letter == "u" || letter == "U" else { return Self.escapes[letter] }
        let count = letter == "u" ? 4 : 8
        let digits = rest.prefix(count)
        guard digits.count == count, digits.allSatisfy(\.properties.isASCIIHexDigit) else { return nil }
        rest = rest.dropFirst(count)
        return UInt32(String(String.UnicodeScalarView(digits)), radix: 16).flatMap { Unicode.Scalar($0) }
    }

    /// Reads up to the first of `terminators`; nil if nothing precedes it.
    private mutating func readWord(until terminators: String) -> String? {
        let word = rest.prefix { !terminators.unicodeScalars.contains($0) }
        rest = rest.dropFirst(word.count)
        return word.isEmpty ? nil : String(String.UnicodeScalarView(word))
    }

    /// Skips `mark` with the spaces around it, if it comes next.
    private mutating func skip(_ mark: Unicode.Scalar) -> Bool {
        let next = rest.drop { $0 == " " }
        guard next.first == mark else { return false }
        rest = next.dropFirst().drop { $0 == " " }
        return true
    }
}
