/// Keeps texts from the parser that it would end the process on instead of refusing them.
///
/// toml++ 3.4.0 fails an assertion on a `}` where a list's element should be, on a table's name that begins with
/// something other than a letter of ASCII, a digit, `_`, `-` or a quote, and on what begins like a date or time and is
/// none, such as an IPv6 address without quotes. No setting is a date: all of them are refused here. Beside that, in every valid TOML text the brackets outside
/// of strings and comments match and names begin so; in an invalid one this reads as the parser does up to the first
/// error, which is as far as the parser gets.
struct SyntaxPrecheck {
    private let bytes: [UInt8]
    private var position = 0
    private var line = 1

    /// The first place that must not get to the parser; nil if there is none.
    static func firstError(in text: String) -> TOMLDocument.SyntaxError? {
        var check = SyntaxPrecheck(bytes: Array(text.utf8))
        return check.firstError()
    }

    private init(bytes: [UInt8]) {
        self.bytes = bytes
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { position = 3 }
    }

    private mutating func firstError() -> TOMLDocument.SyntaxError? {
        var openBrackets: [UInt8] = []
        var isHeader = false
        var isLineStart = true
        var isValueNext = false
        while let byte = current {
            if isValueNext, Self.isNumberStart(byte), looksLikeDateOrTime {
                return error("a date, time or address needs quotes")
            }
            if let pasteError = pasteArtifactError(isLineStart: isLineStart) { return pasteError }
            if let quote = CurlyQuote(atStartOf: bytes[position...]) { return error(quote) }
            switch byte {
            case UInt8(ascii: "["):
                if isLineStart, openBrackets.isEmpty {
                    guard isHeaderSafe else {
                        return CurlyQuote(in: restOfLine).map(error)
                            ?? error("the brackets need the name of a section, such as [http]")
                    }
                    isHeader = true
                }
                openBrackets.append(byte)
            case UInt8(ascii: "{"): openBrackets.append(byte)
            case UInt8(ascii: "]"), UInt8(ascii: "}"):
                // The closing brackets stand two after the opening ones in ASCII.
                if let last = openBrackets.popLast(), last != byte - 2 {
                    return error("the brackets don't match: [ needs ], and { needs }")
                }
            case UInt8(ascii: "#"): skipComment()
            case UInt8(ascii: "\""), UInt8(ascii: "'"):
                let rest = restOfLine
                if !skipString(byte) {
                    if let quote = CurlyQuote(in: rest) { return error(quote) }
                    if isValueNext {
                        return TOMLDocument.SyntaxError(
                            line: line, reason: "the closing quote is missing", advice: "Add it after the text.")
                    }
                }
            default: break
            }
            isValueNext = Self.isValueNext(
                after: byte, isValueNext, isInList: !isHeader && openBrackets.last == UInt8(ascii: "["))
            isHeader = isHeader && byte != UInt8(ascii: "\n")
            isLineStart = byte == UInt8(ascii: "\n") || (isLineStart && Self.isBlank(byte))
            if !Self.startsCommentOrString(byte) { advance() }
        }
        return nil
    }

    /// Whether what follows `[` or `[[` here begins a name, or is an error that the parser refuses itself.
    private var isHeaderSafe: Bool {
        var rest = bytes[(position + 1)...]
        if rest.first == UInt8(ascii: "[") { rest = rest.dropFirst() }
        guard let byte = rest.first(where: { !Self.isBlank($0) }) else { return true }
        return KeyLocator.isBareKey(byte) && byte < 0x80 || [0x22, 0x27, 0x5D].contains(byte)
    }

    /// Whether the bare value that begins here is a date or time, or begins like one.
    private var looksLikeDateOrTime: Bool {
        let terminators = Array(" \t\r\n,]}#".utf8)
        let value = bytes[position...].prefix { !terminators.contains($0) }
        if value.contains(UInt8(ascii: ":")) { return true }
        // A hyphen belongs to a number at its beginning and after the e of an exponent.
        return value.indices.dropFirst().contains { index in
            value[index] == UInt8(ascii: "-") && value[index - 1] | 0x20 != UInt8(ascii: "e")
        }
    }

    private static func isValueNext(after byte: UInt8, _ wasNext: Bool, isInList: Bool) -> Bool {
        switch byte {
        case UInt8(ascii: "="): true
        case UInt8(ascii: "["), UInt8(ascii: ","): isInList
        case UInt8(ascii: " "), UInt8(ascii: "\t"), UInt8(ascii: "\r"), UInt8(ascii: "\n"), UInt8(ascii: "#"): wasNext
        default: false
        }
    }

    private static func isNumberStart(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "+") || byte == UInt8(ascii: "-") || (0x30...0x39).contains(byte)
    }

    private func error(_ reason: String) -> TOMLDocument.SyntaxError {
        TOMLDocument.SyntaxError(line: line, reason: reason)
    }

    /// Spaces that pages and word processors have, and that look like none or like any other.
    private static let specialSpaces = ["\u{A0}", "\u{2007}", "\u{200B}", "\u{202F}", "\u{FEFF}"].map { Array($0.utf8) }

    /// What stands here and was copied along with the text.
    private func pasteArtifactError(isLineStart: Bool) -> TOMLDocument.SyntaxError? {
        let rest = bytes[position...]
        if isLineStart, rest.starts(with: "```".utf8) {
            return TOMLDocument.SyntaxError(
                line: line, reason: "``` comes from the page that you copied this from, and isn't a setting",
                advice: "Delete this line, and the other one like it.")
        }
        guard current ?? 0 >= 0x80, Self.specialSpaces.contains(where: { rest.starts(with: $0) }) else { return nil }
        return TOMLDocument.SyntaxError(
            line: line, reason: "there is a special space in this line, copied from a web page or a word processor",
            advice: "Delete the spaces in this line, and type them again.")
    }

    private func error(_ quote: CurlyQuote) -> TOMLDocument.SyntaxError {
        TOMLDocument.SyntaxError(line: line, reason: quote.message, advice: quote.advice)
    }

    private var restOfLine: ArraySlice<UInt8> { bytes[position...].prefix { $0 != UInt8(ascii: "\n") } }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }

    /// Whether reading what this begins has moved on already.
    private static func startsCommentOrString(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "#") || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'")
    }

    private mutating func skipComment() {
        while let byte = current, byte != UInt8(ascii: "\n") { advance() }
    }

    /// False if the string is to end on its line, and does not.
    private mutating func skipString(_ quote: UInt8) -> Bool {
        let isMultiline = isTripleQuote(quote)
        advance(isMultiline ? 3 : 1)
        while let byte = current {
            if byte == UInt8(ascii: "\\"), quote == UInt8(ascii: "\"") {
                advance(2)
            } else if byte == quote, !isMultiline {
                advance()
                return true
            } else if byte == quote, isTripleQuote(quote) {
                advance(3)
                // Up to two quotes may belong to the text, right before the end.
                for _ in 0..<2 where current == quote { advance() }
                return true
            } else if byte == UInt8(ascii: "\n"), !isMultiline {
                return false
            } else {
                advance()
            }
        }
        return isMultiline
    }

    private func isTripleQuote(_ quote: UInt8) -> Bool {
        position + 2 < bytes.count && bytes[position...(position + 2)].allSatisfy { $0 == quote }
    }

    private var current: UInt8? { position < bytes.count ? bytes[position] : nil }

    private mutating func advance(_ count: Int = 1) {
        for _ in 0..<count where position < bytes.count {
            if bytes[position] == UInt8(ascii: "\n") { line += 1 }
            position += 1
        }
    }
}
