/// Finds the line of each table, key and array element in the text of a TOML file.
///
/// The parser tells lines only for errors of syntax. This doesn't have to find such errors, so it may
/// be lenient: where it is mistaken, a message names a neighbouring line.
struct KeyLocator {
    private let bytes: [UInt8]
    private var position = 0
    private var line = 1
    private var lineByPath: [String: Int] = [:]
    /// How many sections of each name were written as `[[name]]`.
    private var arrayTableCounts: [String: Int] = [:]

    /// Where the name begins, in bytes, in each `[section]` header that was there before.
    private(set) var reopenedHeaders: [Int] = []
    private var seenHeaders: Set<[String]> = []
    /// The last line that sets each key.
    private(set) var lastLines: [String: Int] = [:]

    init(_ text: String) {
        bytes = Array(text.utf8)
        // Some editors begin a file with a byte order mark.
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { position = 3 }
        readDocument()
    }

    /// The line of a path such as `floating.addresses[1]`, or of the nearest thing around it; nil if there is none.
    func line(of path: String) -> Int? {
        // The names of sections for hosts are in quotes.
        var path = path.filter { $0 != "\"" }[...]
        // Where only a section below it was written.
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
                let (start, isRepeated) = (line, position > startPosition + 1)
                let (nameOffset, name) = (position, readKey())
                table = indexedPath(name, isRepeated, at: start)
                if !isRepeated, table == name, !seenHeaders.insert(name).inserted { reopenedHeaders.append(nameOffset) }
                record(table, at: start)
                skipLine()
            } else {
                readPair(in: table)
            }
            skipWhitespaceAndComments(acrossLines: true)
        }
    }

    /// The path of a section whose name may be there again: the second `[[protect]]` is `protect[1]`, and so is what follows in it.
    private mutating func indexedPath(_ table: [String], _ isRepeated: Bool, at start: Int) -> [String] {
        guard let name = table.first else { return table }
        if isRepeated, table.count == 1 {
            record(name, at: start)
            arrayTableCounts[name, default: 0] += 1
        }
        guard let count = arrayTableCounts[name] else { return table }
        return ["\(name)[\(count - 1)]"] + table.dropFirst()
    }

    /// Reads `key = value`; always moves on by at least a byte.
    private mutating func readPair(in table: [String]) {
        let start = line
        let startPosition = position
        let path = table + readKey()
        for count in table.count..<path.count { record(Array(path[...count]), at: start) }
        lastLines[path.joined(separator: ".")] = start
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

    /// Skips a string of one line or of several.
    private mutating func skipString() {
        guard let quote = current else { return }
        let allowsEscapes = quote == UInt8(ascii: "\"")
        let isMultiline = position + 2 < bytes.count && bytes[position + 1] == quote && bytes[position + 2] == quote
        for _ in 0..<(isMultiline ? 3 : 1) { advance() }
        while let byte = current {
            if byte == UInt8(ascii: "\\"), allowsEscapes {
                advance()
                advance()
            } else if byte == quote, !isMultiline || isEndOfMultilineString(quote) {
                for _ in 0..<(isMultiline ? 3 : 1) { advance() }
                // A long string may end in up to two quotes of its own.
                while isMultiline, current == quote { advance() }
                return
            } else {
                advance()
            }
        }
    }

    private func isEndOfMultilineString(_ quote: UInt8) -> Bool {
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

    private mutating func record(_ path: [String], at line: Int) { record(path.joined(separator: "."), at: line) }

    private mutating func record(_ path: String, at line: Int) {
        if lineByPath[path] == nil { lineByPath[path] = line }
    }

    static func isBareKey(_ byte: UInt8) -> Bool {
        byte >= 0x80 || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
            || Character(UnicodeScalar(byte)).isLetter || Character(UnicodeScalar(byte)).isNumber
    }

    private static func endsBareValue(_ byte: UInt8) -> Bool {
        [UInt8(ascii: ","), UInt8(ascii: "]"), UInt8(ascii: "}"), UInt8(ascii: "#"), UInt8(ascii: "\n")].contains(byte)
    }
}
