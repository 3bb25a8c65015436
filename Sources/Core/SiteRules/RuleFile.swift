internal import Wire

/// Splits a rules file into lines and collects its problems. Handles byte order marks and all common line endings.
struct RuleFile {
    struct Line {
        let number: Int
        /// The line without leading and trailing whitespace.
        let text: String
    }

    let fileName: String
    private(set) var lines: [Line] = []
    private(set) var problems: [RuleProblem] = []
    /// The first problem that disables a Basic-Auth line and would leave its pages unprotected.
    private(set) var brokenPasswordRule: RuleProblem?

    /// The maximum file size. A larger file is ignored entirely.
    static let maxBytes = 4 << 20
    /// The maximum number of lines. Further lines are ignored.
    static let maxLines = 20_000

    /// `fileName` names the file in messages.
    init(_ content: [UInt8], of fileName: String) {
        self.fileName = fileName
        if content.starts(with: [0xFF, 0xFE]) || content.starts(with: [0xFE, 0xFF]) {
            reject(1, "The file is in UTF-16, so all of it is ignored. Save it as UTF-8.", discarding: content)
            return
        }
        let text = content.starts(with: [0xEF, 0xBB, 0xBF]) ? content.dropFirst(3) : content[...]
        guard text.count <= Self.maxBytes else {
            reject(1, "The file has more than 4 MB, so all of it is ignored. Make it shorter.", discarding: text)
            return
        }
        // Accept LF, CRLF (Windows) and CR (classic Mac OS).
        var number = 0
        var rest = text
        while !rest.isEmpty {
            let end = rest.firstIndex { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") } ?? rest.endIndex
            number += 1
            guard number <= Self.maxLines else {
                reject(
                    number, "Lines from here on are ignored: there are more than \(Self.maxLines).", discarding: rest)
                return
            }
            addLine(rest[..<end], number)
            let isCRLF = rest[end...].starts(with: "\r\n".utf8)
            rest = rest[end...].dropFirst(isCRLF ? 2 : 1)
        }
    }

    /// Records that a line is ignored. `text` is the ignored content, which is searched for Basic-Auth. `cause` is an
    /// earlier problem that led to this one.
    @discardableResult
    mutating func reject(
        _ line: Int, _ reason: String, discarding text: some Collection<UInt8>, because cause: RuleProblem? = nil
    ) -> RuleProblem {
        let problem = RuleProblem(file: fileName, line: line, reason: reason)
        problems.append(problem)
        if brokenPasswordRule == nil, Self.mentionsBasicAuth(text) { brokenPasswordRule = cause ?? problem }
        return problem
    }

    /// Whether `text` contains "basicauth". Only letters are compared, so encoding, dashes and case don't matter.
    static func mentionsBasicAuth(_ text: some Collection<UInt8>) -> Bool {
        let name = Array("basicauth".utf8)
        var matched = 0
        for byte in text {
            let letter = byte | 0x20
            guard (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(letter) else { continue }
            matched = letter == name[matched] ? matched + 1 : letter == name[0] ? 1 : 0
            if matched == name.count { return true }
        }
        return false
    }

    private mutating func addLine(_ bytes: ArraySlice<UInt8>, _ number: Int) {
        let isBlank: (UInt8) -> Bool = { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }
        let line = Array(bytes.drop(while: isBlank).reversed().drop(while: isBlank).reversed())
        guard let first = line.first, first != UInt8(ascii: "#") else { return }
        guard let text = String(validating: line, as: UTF8.self) else {
            reject(number, "The line isn't UTF-8. Save the file as UTF-8.", discarding: line)
            return
        }
        if line.contains(where: { $0 < 0x20 && $0 != UInt8(ascii: "\t") || $0 == 0x7F }) {
            reject(number, "There is a control character in the line. Delete it.", discarding: line)
            return
        }
        let trimmed = text.trimmed
        guard !trimmed.isEmpty, !trimmed.hasPrefix("#") else { return }
        // The end of a password is significant.
        lines.append(Line(number: number, text: trimmed.lowercased().hasPrefix("basic-auth") ? text : trimmed))
    }

    /// Returns the first invisible character in `text` as `U+XXXX`, or nil. Such a character keeps a path from
    /// matching.
    static func invisibleCharacter(in text: some StringProtocol) -> String? {
        text.unicodeScalars.first { scalar in
            switch scalar.value {
            case 0xA0, 0xAD, 0x200B...0x200F, 0x2028...0x202F, 0x2060...0x2069, 0xFEFF: true
            default: false
            }
        }.map {
            "U+" + String(repeating: "0", count: max(0, 4 - String($0.value, radix: 16).count))
                + String($0.value, radix: 16, uppercase: true)
        }
    }
}
