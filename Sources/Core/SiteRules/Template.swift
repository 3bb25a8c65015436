/// Text with `:name` placeholders that are filled in with a pattern's captures.
struct Template: Hashable, Sendable {
    enum Token: Hashable, Sendable {
        case literal(String)
        case placeholder(String)

        var text: String {
            switch self {
            case .literal(let text), .placeholder(let text): text
            }
        }
    }

    private let tokens: [Token]

    /// Only `placeholderNames` become placeholders; any other `:word` is literal text.
    init(_ text: some StringProtocol, placeholderNames: Set<String>) {
        tokens = Self.tokenize(String(text)).map { token in
            guard case .placeholder(let name) = token, !placeholderNames.contains(name) else { return token }
            return .literal(":" + name)
        }
    }

    /// Whether the template has no placeholders.
    var isLiteral: Bool { tokens.allSatisfy { if case .literal = $0 { true } else { false } } }

    /// The first path segment that looks like a placeholder but has no matching capture; nil if there is none.
    var unboundPlaceholder: String? {
        zip(tokens, tokens.dropFirst()).first { before, token in
            guard case .literal(let text) = before, case .literal(let name) = token else { return false }
            return text.hasSuffix("/") && name.hasPrefix(":")
        }?.1.text
    }

    /// Fills in the placeholders, passing each captured value through `encoding`.
    func render(_ captures: PathPattern.Captures, encoding: (String) -> String = { $0 }) -> String {
        tokens.map { token in
            switch token {
            case .literal(let text): text
            case .placeholder(let name): encoding(captures[name] ?? "")
            }
        }.joined()
    }

    /// Splits text into literals and placeholders. A name can't start with a digit, so a port is not a placeholder.
    static func tokenize(_ text: String) -> [Token] {
        var tokens: [Token] = []
        var literal: [UInt8] = []
        var rest = text.utf8[...]
        while let byte = rest.popFirst() {
            let name = byte == UInt8(ascii: ":") ? rest.prefix(while: isNameCharacter) : rest.prefix(0)
            guard let first = name.first, !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains(first) else {
                literal.append(byte)
                continue
            }
            if !literal.isEmpty { tokens.append(.literal(String(decoding: literal, as: UTF8.self))) }
            literal = []
            tokens.append(.placeholder(String(decoding: name, as: UTF8.self)))
            rest = rest[name.endIndex...]
        }
        if !literal.isEmpty { tokens.append(.literal(String(decoding: literal, as: UTF8.self))) }
        return tokens
    }

    private static func isNameCharacter(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
            true
        default: false
        }
    }
}
