internal import CTOML

/// A TOML value, independent of the parser library.
public indirect enum TOMLNode: Hashable, Sendable {
    case string(String)
    case integer(Int64)
    case float(Double)
    case boolean(Bool)
    case dateTime
    case array([TOMLNode])
    case table([String: TOMLNode])

    /// The value's type, as worded in messages.
    package var typeDescription: String {
        switch self {
        case .string: "text"
        case .integer: "a whole number"
        case .float: "a decimal number"
        case .boolean: "a true/false value"
        case .dateTime: "a date or time"
        case .array: "a list"
        case .table: "a section"
        }
    }

    /// The keys and values of a table; nil for any other type.
    package var fields: [String: TOMLNode]? { if case .table(let fields) = self { fields } else { nil } }

    /// The elements of a list; nil for any other type.
    var elements: [TOMLNode]? { if case .array(let elements) = self { elements } else { nil } }

    /// The text of a string; nil for any other type.
    package var text: String? { if case .string(let text) = self { text } else { nil } }

    /// The value in TOML syntax, truncated if long; nil for tables, dates and times.
    var displayText: String? {
        switch self {
        case .string(let text): Self.quoted(text)
        case .integer(let number): String(number)
        case .float(let number): String(number)
        case .boolean(let flag): String(flag)
        case .array(let elements): Self.listText(elements)
        case .dateTime, .table: nil
        }
    }

    private static func listText(_ elements: [TOMLNode]) -> String? {
        let texts = elements.compactMap(\.displayText)
        guard texts.count == elements.count else { return nil }
        let text = "[\(texts.joined(separator: ", "))]"
        return text.count <= 60 ? text : "[…]"
    }

    /// Quotes `text`, escapes control characters and truncates it to `limit` Unicode scalars.
    public static func quoted(_ text: String, limit: Int = 60) -> String {
        var quoted = "\""
        for scalar in text.unicodeScalars.prefix(limit) {
            if scalar == "\"" || scalar == "\\" { quoted += "\\" }
            quoted += TerminalText.escape(String(scalar))
        }
        return quoted + (text.unicodeScalars.count > limit ? "…\"" : "\"")
    }
}

/// A parsed TOML document with the line numbers of its keys.
struct TOMLDocument {
    /// The reason why a text isn't valid TOML.
    struct SyntaxError: Error {
        let line: Int?
        let reason: String
        /// A fix specific to this error; nil if only the generic advice applies.
        var advice: String?

        /// Returns the error as a problem in `file`.
        func problem(in file: String) -> ConfigurationProblem {
            ConfigurationProblem(
                file: file, line: line, message: reason,
                advice: advice ?? "Write text in quotes, lists in brackets, and each setting on its own line.")
        }
    }

    let root: [String: TOMLNode]
    let locator: KeyLocator

    /// Creates a document from parsed values. Without a locator, it has no line numbers.
    init(root: [String: TOMLNode], locator: KeyLocator = KeyLocator("")) { (self.root, self.locator) = (root, locator) }

    /// The document without stray blanks.
    var trimmed: TOMLDocument { TOMLDocument(root: StrayBlanks.removing(from: root), locator: locator) }

    /// The trimmed document, with pasted names and addresses in the form that is stored.
    var normalized: TOMLDocument { TOMLDocument(root: PastedSettings.converting(trimmed.root), locator: locator) }

    /// Parses a text. Untrusted text must not use `locatesKeys`, whose time and stack depth are unbounded.
    init(_ text: String, locatesKeys: Bool = true) throws(SyntaxError) {
        // The parser takes a C string and would silently ignore everything after a zero byte.
        if let end = text.utf8.firstIndex(of: 0) {
            let line = text.utf8[..<end].count { $0 == UInt8(ascii: "\n") } + 1
            throw SyntaxError(
                line: line, reason: "there is a zero byte here, so this isn't a text file",
                advice: "Save it as plain text.")
        }
        if let error = SyntaxPrecheck.firstError(in: text) { throw error }
        locator = KeyLocator(locatesKeys ? text : "")
        let sections = ReopenedSections(text, locator)
        let document = ctoml_parse(sections.text)
        defer { ctoml_free(document) }
        guard let table = ctoml_root(document) else {
            let line = ctoml_error_line(document)
            let description = String(cString: ctoml_error_description(document))
            let (reason, advice) = Self.explainParserError(description, at: line, in: text)
            throw SyntaxError(line: line, reason: reason, advice: advice)
        }
        root = try sections.merged(Self.convertTable(table))
    }

    /// Rewrites a parser message as one line of plain language, with a suggested fix for common mistakes.
    private static func explainParserError(
        _ reason: String, at line: Int, in text: String
    ) -> (reason: String, advice: String?) {
        let reason = reason.split { $0.isNewline }.joined(separator: " ")
        if let explanation = explainRedefinition(reason, in: text) { return explanation }
        let sourceLine = text.split(omittingEmptySubsequences: false) { $0.isNewline }.dropFirst(line - 1).first ?? ""
        let advice = SyntaxHint.advice(for: sourceLine, reason)
        let valueErrorPrefixes = [
            "value: could not", "boolean", "floating-point", "decimal integer", "hexadecimal", "octal", "binary",
        ]
        if valueErrorPrefixes.contains(where: { reason.hasPrefix("Error while parsing \($0)") }) {
            return (
                "this value can't be read",
                advice
                    ?? "Write text, and times such as \"20ms\", in quotes. Write numbers without quotes and without a leading 0, "
                    + "and true and false in small letters."
            )
        }
        let detail = reason.firstRange(of: ": ").map { String(reason[$0.upperBound...]) } ?? reason
        return ("this isn't TOML: " + withoutInput(detail.replacing("saw '\\n'", with: "but the line ends")), advice)
    }

    /// Removes the input that a parser message quotes, which may be part of a secret. TOML's punctuation stays.
    private static func withoutInput(_ detail: String) -> String {
        if detail.hasPrefix("unknown escape sequence") { return "unknown escape sequence after a backslash" }
        guard let quote = detail.firstRange(of: ", saw '") else { return detail }
        let isPunctuation = ",:=[]{}\"'".contains { detail[quote.upperBound...] == "\($0)'" }
        return isPunctuation ? detail : String(detail[..<quote.lowerBound])
    }

    /// Explains a duplicate key, or a table also defined with dotted keys or braces; nil for any other error.
    private static func explainRedefinition(_ reason: String, in text: String) -> (reason: String, advice: String?)? {
        let words = reason.split(separator: "'", omittingEmptySubsequences: false)
        guard reason.contains("cannot redefine existing"), words.count > 1 else { return nil }
        guard reason.contains("existing table") else {
            return ("\(words[1]) is set twice", "Delete one of the two lines.")
        }
        return (
            "[\(words[1])] is in this file twice, written in two ways",
            "Put all its settings on lines of their own below [\(words[1])]."
        )
    }

    private static func convertTable(_ table: OpaquePointer) -> [String: TOMLNode] {
        // Keys with different bytes can be equal as Swift strings.
        Dictionary(children(of: table).map { (String(cString: $0.key), convertValue($0.node)) }) { $1 }
    }

    private static func convertValue(_ node: OpaquePointer) -> TOMLNode {
        switch ctoml_type(node) {
        case .string: .string(String(cString: ctoml_string(node)))
        case .integer: .integer(ctoml_integer(node))
        case .float: .float(ctoml_float(node))
        case .boolean: .boolean(ctoml_boolean(node))
        case .table: .table(convertTable(node))
        case .array: .array(children(of: node).map { convertValue($0.node) })
        case .dateTime: .dateTime
        }
    }

    private static func children(of node: OpaquePointer) -> [CTOMLChild] {
        Array(unsafeUninitializedCapacity: ctoml_child_count(node)) { buffer, count in
            ctoml_children(node, buffer.baseAddress)
            count = ctoml_child_count(node)
        }
    }
}
