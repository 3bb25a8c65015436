/// Finds the line number of each table, key and array element in TOML text.
///
/// The parser reports line numbers only for syntax errors. This scanner doesn't validate and can be lenient: at worst,
/// a message names a neighbouring line.
struct KeyLocator {
    private let bytes: [UInt8]
    private var position = 0
    private var line = 1
    private var lineByPath: [String: Int] = [:]
    /// The number of `[[name]]` sections seen so far, by name.
    private var arrayTableCounts: [String: Int] = [:]

    /// The byte offset of the name in each `[section]` header that repeats an earlier one.
    private(set) var reopenedHeaderOffsets: [Int] = []
    private var seenHeaders: Set<[String]> = []
    /// The last line that sets each key.
    private(set) var lastLineByKey: [String: Int] = [:]

    init(_ text: String) {
        bytes = Array(text.utf8)
        // Some editors begin a file with a byte order mark.
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { position = 3 }
        readDocument()
    }

    /// Returns the line of a path such as `floating.addresses[1]`, or of its nearest ancestor; nil if there is none.
    func line(of path: String) -> Int? {
        // Host section names are quoted in paths, but recorded without quotes.
        var path = path.filter { $0 != "\"" }[...]
        // Fallback for a table that appears only through its subtables.
        let firstChildLine = lineByPath.filter { $0.key.hasPrefix(path + ".") }.values.min()
        while true {
            if let line = lineByPath[String(path)] ?? firstChildLine { return line }
            guard let end = path.lastIndex(where: { $0 == "." || $0 == "[" }) else { return nil }
            path = path[..<end]
        }
    }

    private mutating func readDocument() {
        var table: [String] = []
        skipWhitespaceAndComments(acrossLines: true)
        while let byte = current {
            if byte == UInt8(ascii: "[") {
                let startPosition = position
                while current == UInt8(ascii: "[") { advance() }
                let (start, isArrayTable) = (line, position > startPosition + 1)
                let (nameOffset, name) = (position, readKey())
                table = indexedPath(name, isArrayTable, at: start)
                if !isArrayTable, table == name, !seenHeaders.insert(name).inserted {
                    reopenedHeaderOffsets.append(nameOffset)
                }
                record(table, at: start)
                skipLine()
            } else {
                readPair(in: table)
            }
            skipWhitespaceAndComments(acrossLines: true)
        }
    }

    /// Adds the array index to a table's path: the second `[[protect]]` and its subtables are under `protect[1]`.
    private mutating func indexedPath(_ table: [String], _ isArrayTable: Bool, at start: Int) -> [String] {
        guard let name = table.first else { return table }
        if isArrayTable, table.count == 1 {
            record(name, at: start)
            arrayTableCounts[name, default: 0] += 1
        }
        guard let count = arrayTableCounts[name] else { return table }
        return ["\(name)[\(count - 1)]"] + table.dropFirst()
    }

    /// Reads `key = value`; always advances by at least one byte.
    private mutating func readPair(in table: [String]) {
        let start = line
        let startPosition = position
        let path = table + readKey()
        for count in table.count..<path.count { record(Array(path[...count]), at: start) }
        lastLineByKey[path.joined(separator: ".")] = start
        skipWhitespaceAndComments(acrossLines: false)
        if current == UInt8(ascii: "=") { advance() }
        skipWhitespaceAndComments(acrossLines: false)
        readValue(at: path.joined(separator: "."))
        if position == startPosition { advance() }
    }

    private mutating func readValue(at path: String) {
        switch current {
        case UInt8(ascii: "\""), UInt8(ascii: "'"): skipString()
        case UInt8(ascii: "["): readArray(at: path)
        case UInt8(ascii: "{"): readInlineTable(at: path)
        default:
            while let byte = current, !Self.endsBareValue(byte) { advance() }
        }
    }

    private mutating func readArray(at path: String) {
        advance()
        var index = 0
        skipWhitespaceAndComments(acrossLines: true)
        while let byte = current, byte != UInt8(ascii: "]") {
            let startPosition = position
            record("\(path)[\(index)]", at: line)
            readValue(at: "\(path)[\(index)]")
            skipWhitespaceAndComments(acrossLines: true)
            if current == UInt8(ascii: ",") { advance() }
            skipWhitespaceAndComments(acrossLines: true)
            if position == startPosition { advance() }
            index += 1
        }
        advance()
    }

    private mutating func readInlineTable(at path: String) {
        advance()
        skipWhitespaceAndComments(acrossLines: true)
        while let byte = current, byte != UInt8(ascii: "}") {
            readPair(in: [path])
            skipWhitespaceAndComments(acrossLines: true)
            if current == UInt8(ascii: ",") { advance() }
            skipWhitespaceAndComments(acrossLines: true)
        }
        advance()
    }

    /// Reads a bare, quoted or dotted key.
    private mutating func readKey() -> [String] {
        var parts: [String] = []
        while true {
            skipWhitespaceAndComments(acrossLines: false)
            let start = position
            if current == UInt8(ascii: "\"") || current == UInt8(ascii: "'") {
                skipString()
                parts.append(String(decoding: bytes[start..<position].dropFirst().dropLast(), as: UTF8.self))
            } else {
                while let byte = current, Self.isBareKey(byte) { advance() }
                parts.append(String(decoding: bytes[start..<position], as: UTF8.self))
            }
            skipWhitespaceAndComments(acrossLines: false)
            guard current == UInt8(ascii: ".") else { return parts }
            advance()
        }
    }

    /// Skips a single-line or multi-line string.
    private mutating func skipString() {
        guard let quote = current else { return }
        let allowsEscapes = quote == UInt8(ascii: "\"")
        let isMultiline = isTripleQuote(quote)
        for _ in 0..<(isMultiline ? 3 : 1) { advance() }
        while let byte = current {
            if byte == UInt8(ascii: "\\"), allowsEscapes {
                advance()
                advance()
            } else if byte == quote, !isMultiline || isTripleQuote(quote) {
                for _ in 0..<(isMultiline ? 3 : 1) { advance() }
                // A multi-line string may end with up to two literal quotes.
                while isMultiline, current == quote { advance() }
                return
            } else {
                advance()
            }
        }
    }

    private func isTripleQuote(_ quote: UInt8) -> Bool {
        position + 2 < bytes.count && bytes[position + 1] == quote && bytes[position + 2] == quote
    }

    private mutating func skipWhitespaceAndComments(acrossLines: Bool) {
        while let byte = current {
            switch byte {
            case UInt8(ascii: " "), UInt8(ascii: "\t"), UInt8(ascii: "\r"): advance()
            case UInt8(ascii: "\n") where acrossLines: advance()
            case UInt8(ascii: "#"): while let byte = current, byte != UInt8(ascii: "\n") { advance() }
            default: return
            }
        }
    }

    private mutating func skipLine() {
        while let byte = current, byte != UInt8(ascii: "\n") { advance() }
    }

    private var current: UInt8? { position < bytes.count ? bytes[position] : nil }

    private mutating func advance() {
        guard position < bytes.count else { return }
        if bytes[position] == UInt8(ascii: "\n") { line += 1 }
        position += 1
    }

    /// Remembers the line of a path, unless it appeared earlier.
    private mutating func record(_ path: [String], at line: Int) { record(path.joined(separator: "."), at: line) }

    private mutating func record(_ path: String, at line: Int) {
        if lineByPath[path] == nil { lineByPath[path] = line }
    }

    /// Whether the byte can be part of an unquoted key. Non-ASCII bytes are accepted too.
    package static func isBareKey(_ byte: UInt8) -> Bool {
        byte >= 0x80 || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
            || Character(UnicodeScalar(byte)).isLetter || Character(UnicodeScalar(byte)).isNumber
    }

    private static func endsBareValue(_ byte: UInt8) -> Bool {
        [UInt8(ascii: ","), UInt8(ascii: "]"), UInt8(ascii: "}"), UInt8(ascii: "#"), UInt8(ascii: "\n")].contains(byte)
    }
}
