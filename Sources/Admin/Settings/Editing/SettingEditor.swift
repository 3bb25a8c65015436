/// Edits individual settings in the text of a `bramble.toml` and preserves everything else.
///
/// An edit of an existing table builds candidate texts and keeps the first that parses to the expected settings. If
/// none does, the edit throws and `text` is unchanged.
public struct SettingEditor {
    /// The text with all edits so far.
    public private(set) var text: String
    /// The file name shown in messages.
    public let file: String

    /// Creates an editor for `text`.
    public init(_ text: String, file: String) {
        self.text = text
        self.file = file
    }

    /// Returns whether the text has the setting. Throws if the text isn't valid TOML.
    public func has(_ table: String, _ key: String) throws(FileEditError) -> Bool {
        Self.values(table, in: try parsed().root)?[key] != nil
    }

    /// Sets a setting to `value`, given in TOML syntax. Replaces the existing line, or else inserts one below the
    /// commented-out example (`#key = …`) or at the top of the table.
    public mutating func set(_ table: String, _ key: String, to value: String) throws(FileEditError) {
        let document = try parsed()
        let setting = "\(key) = \(value)"
        guard let node = (try? TOMLDocument(setting))?.root[key] else {
            throw unsupportedSyntaxError(document, table, setting)
        }
        var expected = document.root
        var values = Self.values(table, in: expected) ?? [:]
        let keyExists = values[key] != nil
        values[key] = node
        if let other = expected[table], Self.values(table, in: expected) == nil {
            throw FileEditError(
                "\(file): \(table) is \(other.typeDescription), not a section. Write [\(table)] on its own line.")
        }
        let isNewTable = expected[table] == nil
        expected[table] = .table(values)
        if isNewTable { return text = Self.appending(table, setting, to: text) }
        let candidates =
            keyExists
            ? replacements(of: "\(table).\(key)", by: setting, in: document)
            : insertions(of: setting, key: key, table: table, in: document)
        guard let edited = Self.firstCandidate(candidates, parsingTo: expected) else {
            throw unsupportedSyntaxError(document, table, setting)
        }
        text = edited
    }

    /// Removes the setting, if present.
    public mutating func remove(_ table: String, _ key: String) throws(FileEditError) {
        let document = try parsed()
        guard var values = Self.values(table, in: document.root), values[key] != nil else { return }
        var expected = document.root
        values[key] = nil
        expected[table] = .table(values)
        let candidates = replacements(of: "\(table).\(key)", by: nil, in: document)
        guard let edited = Self.firstCandidate(candidates, parsingTo: expected) else {
            throw FileEditError(
                "\(file)\(Self.lineSuffix(table, key, in: document)): \(key) is written in a way that "
                    + "bramble can't change. Remove it from [\(table)] yourself.")
        }
        text = edited
    }

    private func parsed() throws(FileEditError) -> TOMLDocument {
        do throws(TOMLDocument.SyntaxError) {
            return try TOMLDocument(text)
        } catch {
            let line = error.line.map { ":\($0)" } ?? ""
            throw FileEditError("\(file)\(line): \(error.reason). Fix that first.")
        }
    }

    private static func firstCandidate(_ candidates: [String], parsingTo expected: [String: TOMLNode]) -> String? {
        candidates.first { (try? TOMLDocument($0))?.root == expected }
    }

    private func unsupportedSyntaxError(_ document: TOMLDocument, _ table: String, _ setting: String) -> FileEditError {
        let key = setting.prefix { $0 != " " }
        let location = Self.lineSuffix(table, String(key), in: document)
        // The message omits the value, which may be a secret.
        return FileEditError(
            "\(file)\(location): [\(table)] isn't on its own line here, so bramble can't set \(key). "
                + "Write [\(table)] and each of its settings on its own line.")
    }

    /// Returns a setting's location for messages, such as `:12`; empty if it is unknown.
    private static func lineSuffix(_ table: String, _ key: String, in document: TOMLDocument) -> String {
        document.locator.line(of: "\(table).\(key)").map { ":\($0)" } ?? ""
    }

    /// Returns the settings in the top-level table named `table`; nil if it is missing or is not a table.
    private static func values(_ table: String, in root: [String: TOMLNode]) -> [String: TOMLNode]? {
        if case .table(let values)? = root[table] { values } else { nil }
    }
}

/// Candidate edits. These work on bytes because Swift treats CR LF as a single `Character`.
extension SettingEditor {
    private static let newline = UInt8(ascii: "\n")
    /// The maximum number of lines after a setting's first line that are tried as part of its multi-line value.
    private static let maxValueLines = 64

    /// Returns `text` with a new table at its end that has `setting`.
    private static func appending(_ table: String, _ setting: String, to text: String) -> String {
        // Match the file's existing line endings.
        let lineEnding = text.contains("\r\n") ? "\r\n" : "\n"
        let separator = text.isEmpty ? "" : (text.utf8.last == newline ? lineEnding : lineEnding + lineEnding)
        return text + separator + "[\(table)]\(lineEnding)\(setting)\(lineEnding)"
    }

    private var lines: [[UInt8]] {
        text.utf8.split(separator: Self.newline, omittingEmptySubsequences: false).map(Array.init)
    }

    /// Returns candidate texts with the setting's lines replaced by `setting` (removed if nil), fewest lines first.
    private func replacements(of path: String, by setting: String?, in document: TOMLDocument) -> [String] {
        let lines = lines
        guard let line = document.locator.line(of: path), line <= lines.count else { return [] }
        return (line...min(line + Self.maxValueLines, lines.count)).map { end in
            let new = setting.map { [Self.makeLine($0, matchingEndingOf: lines[line - 1])] } ?? []
            return Self.joined(lines[..<(line - 1)] + new + lines[end...])
        }
    }

    /// Returns candidate texts with `setting` inserted below its commented-out example or below the table header.
    private func insertions(of setting: String, key: String, table: String, in document: TOMLDocument) -> [String] {
        let lines = lines
        guard let header = document.locator.line(of: table), header <= lines.count else { return [] }
        let exampleIndex = lines[header...].prefix { $0.first != UInt8(ascii: "[") }
            .firstIndex { $0.starts(with: "#\(key) = ".utf8) }
        return [exampleIndex.map { $0 + 1 }, header].compactMap { $0 }.map { index in
            var rest = Array(lines[index...])
            if rest.isEmpty { rest = [[]] }
            return Self.joined(lines[..<index] + [Self.makeLine(setting, matchingEndingOf: lines[index - 1])] + rest)
        }
    }

    private static func makeLine(_ setting: String, matchingEndingOf other: [UInt8]) -> [UInt8] {
        Array(setting.utf8) + (other.last == 13 ? [13] : [])
    }

    private static func joined(_ lines: some Sequence<[UInt8]>) -> String {
        String(decoding: Array(Array(lines).joined(separator: [newline])), as: UTF8.self)
    }
}
