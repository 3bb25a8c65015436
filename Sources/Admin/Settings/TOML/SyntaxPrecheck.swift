/// Rejects input on which the TOML parser would abort the process instead of reporting an error.
///
/// toml++ 3.3 and 3.4 fail an assertion on:
/// - a `}` in place of an array element;
/// - a table name that doesn't start with an ASCII letter, a digit, `_`, `-` or a quote;
/// - a value that starts like a date or time but isn't one, such as an unquoted IPv6 address.
///
/// It has undefined behaviour on letters such as `é` outside quotes, and our C interface cuts a string off at `\u0000`.
///
/// No setting is a date, so all dates are rejected. Other valid TOML passes, because its brackets match and its table
/// names start as required. Invalid text is scanned as the parser would scan it up to the first error, where the parser
/// stops.
struct SyntaxPrecheck {
    private let bytes: [UInt8]
    private var position = 0
    private var line = 1
    /// The line of the first escaped zero byte, at which the parser would silently cut off the string.
    private var escapedZeroLine: Int?

    /// Returns the first error that must not reach the parser; nil if there is none.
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
        var dots = 0
        while let byte = current {
            // The parser and our conversion recurse for each level.
            dots = "=,\n".utf8.contains(byte) ? 0 : dots + (byte == UInt8(ascii: ".") ? 1 : 0)
            if openBrackets.count > 16 || dots > 16 { return error("this has too many levels of brackets or dots") }
            if isValueNext, Self.isNumberStart(byte), looksLikeDateOrTime {
                return error("a date, time or address needs quotes")
            }
            if let pasteError = pasteArtifactError(isLineStart: isLineStart) { return pasteError }
            if let quote = CurlyQuote(atStartOf: bytes[position...]) { return error(quote) }
            if isAtNonASCIIText { return error("text with accents or other special characters needs quotes") }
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
                // In ASCII, each closing bracket is its opening bracket plus two.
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
        return escapedZeroLine.map {
            TOMLDocument.SyntaxError(line: $0, reason: "text can't have a zero byte", advice: "Remove the \\u0000.")
        }
    }

    /// Whether the `[` or `[[` here is followed by a valid name start, or by an error that the parser handles safely.
    private var isHeaderSafe: Bool {
        var rest = bytes[(position + 1)...]
        if rest.first == UInt8(ascii: "[") { rest = rest.dropFirst() }
        guard let byte = rest.first(where: { !Self.isBlank($0) }) else { return true }
        return KeyLocator.isBareKey(byte) && byte < 0x80 || [0x22, 0x27, 0x5D].contains(byte)
    }

    /// Whether a character outside ASCII starts here, other than the spaces that the parser accepts.
    private var isAtNonASCIIText: Bool {
        guard current ?? 0 >= 0xC0,
            let scalar = String(decoding: bytes[position...].prefix(4), as: UTF8.self).unicodeScalars.first
        else { return false }
        return !scalar.properties.isWhitespace && !["\u{180E}", "\u{2060}"].contains(scalar)
    }

    /// Whether the bare value at the current position is a date or time, or starts like one.
    private var looksLikeDateOrTime: Bool {
        let terminators = Array(" \t\r\n,]}#".utf8)
        let value = bytes[position...].prefix { !terminators.contains($0) }
        if value.contains(UInt8(ascii: ":")) { return true }
        // A number has a hyphen only at its start or after the e of an exponent.
        return value.indices.dropFirst().contains { index in
            value[index] == UInt8(ascii: "-") && value[index - 1] | 0x20 != UInt8(ascii: "e")
        }
    }

    /// Whether a value is expected after `byte`. `wasNext` is the answer for the previous byte.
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

    /// Invisible and non-breaking spaces that come from web pages and word processors.
    private static let specialSpaces = ["\u{A0}", "\u{2007}", "\u{200B}", "\u{202F}", "\u{FEFF}"].map { Array($0.utf8) }

    /// Returns an error for a copy-and-paste artifact at the current position: a code fence or a special space.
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

    /// Whether `byte` starts a comment or string, which the scanner has already advanced past.
    private static func startsCommentOrString(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "#") || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'")
    }

    private mutating func skipComment() {
        while let byte = current, byte != UInt8(ascii: "\n") { advance() }
    }

    /// Skips a string. Returns false if a single-line string has no closing quote.
    private mutating func skipString(_ quote: UInt8) -> Bool {
        let isMultiline = isTripleQuote(quote)
        advance(isMultiline ? 3 : 1)
        while let byte = current {
            if byte == UInt8(ascii: "\\"), quote == UInt8(ascii: "\"") {
                if ["\\u0000", "\\U00000000"].contains(where: { bytes[position...].starts(with: $0.utf8) }) {
                    escapedZeroLine = escapedZeroLine ?? line
                }
                advance(2)
            } else if byte == quote, !isMultiline {
                advance()
                return true
            } else if byte == quote, isTripleQuote(quote) {
                advance(3)
                // Up to two quotes just before the closing delimiter belong to the string.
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
