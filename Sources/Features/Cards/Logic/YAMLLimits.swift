/// Bounds the work of parsing a YAML text, before the parser sees it.
///
/// `YAMLParser` recurses once per nesting level, and expands aliases when it hashes keys. These checks are
/// lexical and also count inside strings and comments, so they overestimate but never underestimate.
enum YAMLLimits {
    /// The maximum size of a file, in bytes of UTF-8.
    static let maxSize = 64 << 10
    /// The maximum column at which a line's content starts. Each column allows two levels of block collections.
    static let maxIndentation = 100
    /// The maximum number of `[` and `{`. Each allows two levels of flow collections.
    static let maxBrackets = 200
    /// The maximum number of aliases. Eight multiply a document's size by at most 25.
    static let maxAliases = 8

    static func check(_ text: String) throws(ImagerError) {
        guard text.utf8.count <= maxSize else { throw ImagerError("it is larger than \(maxSize >> 10) KiB") }
        guard text.utf8.count(where: { $0 == UInt8(ascii: "[") || $0 == UInt8(ascii: "{") }) <= maxBrackets else {
            throw ImagerError("it has more than \(maxBrackets) opening brackets")
        }
        let aliases = zip(text.utf8, text.utf8.dropFirst()).count { $0 == UInt8(ascii: "*") && $1.isNameByte }
        guard aliases <= maxAliases else { throw ImagerError("it has more than \(maxAliases) aliases (*name)") }
        let lines = text.unicodeScalars.split(whereSeparator: lineBreaks.contains)
        guard lines.allSatisfy({ indentation(of: Array($0)) <= maxIndentation }) else {
            throw ImagerError("a line is indented by more than \(maxIndentation) columns")
        }
    }

    /// The line breaks of YAML 1.1.
    private static let lineBreaks: [Unicode.Scalar] = ["\n", "\r", "\u{85}", "\u{2028}", "\u{2029}"]
    private static let blanks: [Unicode.Scalar] = [" ", "\t", "\u{FEFF}"]
    private static let blockIndicators: [Unicode.Scalar] = ["-", "?", ":"]

    /// The column after the line's leading blanks and block indicators, such as `- - `; 0 for a blank line.
    private static func indentation(of line: [Unicode.Scalar]) -> Int {
        guard !line.allSatisfy(blanks.contains) else { return 0 }
        return line.indices.first { index in
            let isIndicator =
                blockIndicators.contains(line[index]) && (index + 1 == line.count || blanks.contains(line[index + 1]))
            return !isIndicator && !blanks.contains(line[index])
        } ?? line.count
    }
}

extension UInt8 {
    /// Whether this is an ASCII letter or digit.
    var isLetterOrDigit: Bool { (0x30...0x39).contains(self) || (0x61...0x7A).contains(self | 0x20) }

    /// Whether this can be part of an anchor or of a setting's name.
    var isNameByte: Bool { isLetterOrDigit || self == UInt8(ascii: "-") || self == UInt8(ascii: "_") }
}
