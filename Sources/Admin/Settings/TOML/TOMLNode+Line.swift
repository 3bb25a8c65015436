extension TOMLNode {
    /// Parses what ``line`` returns.
    public init?(line: String) {
        guard let node = LineParser.value(line) else { return nil }
        self = node
    }

    /// The value as one line of valid TOML that is safe to print on a terminal. The keys of a table are sorted.
    public var line: String {
        switch self {
        case .string(let text): return Self.escaped(text)
        case .integer(let number): return String(number)
        case .float(let number): return String(number)
        case .boolean(let flag): return String(flag)
        // `SyntaxPrecheck` rejects dates, so no document has one.
        case .dateTime: return "\"\""
        case .array(let elements): return "[" + elements.map(\.line).joined(separator: ", ") + "]"
        case .table(let fields):
            let pairs = fields.sorted { $0.key < $1.key }.map { "\(Self.key($0.key)) = \($0.value.line)" }
            return pairs.isEmpty ? "{}" : "{ " + pairs.joined(separator: ", ") + " }"
        }
    }

    /// Returns one part of a key, in quotes if TOML requires them.
    static func key(_ name: String) -> String { isBareKey(name) ? name : escaped(name) }

    /// Whether TOML allows `name` as a key without quotes.
    package static func isBareKey(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.allSatisfy { $0 < 0x80 && KeyLocator.isBareKey($0) }
    }

    private static func escaped(_ text: String) -> String {
        var result = "\""
        for scalar in text.unicodeScalars {
            switch scalar.properties.generalCategory {
            case _ where scalar == "\n": result += "\\n"
            case .control, .format, .lineSeparator, .paragraphSeparator:
                let digits = String(scalar.value, radix: 16, uppercase: true)
                let (prefix, width) = digits.count > 4 ? ("\\U", 8) : ("\\u", 4)
                result += prefix + String(repeating: "0", count: width - digits.count) + digits
            default:
                if scalar == "\"" || scalar == "\\" { result += "\\" }
                result.unicodeScalars.append(scalar)
            }
        }
        return result + "\""
    }
}
