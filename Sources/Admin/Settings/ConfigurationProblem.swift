/// An error or warning in a configuration file, with its location, the allowed values and a suggested fix.
public struct ConfigurationProblem: Error, Hashable, Sendable, CustomStringConvertible {
    /// The severity of a problem.
    public enum Severity: String, CaseIterable, Hashable, Sendable, Codable {
        /// The file is rejected.
        case error
        /// The file is applied, but a setting won't have its intended effect.
        case warning
    }

    /// Whether the problem is an error or a warning.
    public let severity: Severity
    /// The file name, as the caller gave it; empty if the setting comes from the cluster or a command.
    public let file: String
    /// The 1-based line number; nil if the problem has no location in the file.
    public let line: Int?
    /// The key, such as `floating.interval`; nil if the problem is not about a key.
    public let path: String?
    /// The value as written in the file, for display; nil for a missing key, and always for secrets.
    public let value: String?
    /// The problem and the allowed values, as a sentence without a full stop.
    public let message: String
    /// The suggested fix, in full sentences; nil if it is obvious from `message`.
    public let advice: String?

    /// Creates a problem at the given location.
    public init(
        _ severity: Severity = .error, file: String, line: Int? = nil, path: String? = nil, value: String? = nil,
        message: String, advice: String? = nil
    ) {
        self.severity = severity
        self.file = file
        self.line = line
        self.path = path
        self.value = value
        self.message = message
        self.advice = advice
    }

    /// The one-line message used by both the log and `bramble check`:
    /// `bramble.toml:12: [floating] interval = "5ms": must be 10 ms to 40.95 s`. Without a file, it names the setting
    /// as the commands do: `floating.interval = "5ms": must be 10 ms to 40.95 s`.
    public var description: String {
        var text = file.isEmpty ? "" : line.map { "\(file):\($0): " } ?? "\(file): "
        if severity == .warning { text += "warning: " }
        if let setting { text += setting + ": " }
        text += message
        if let advice { text += ". " + advice }
        return TerminalText.escape(text)
    }

    /// The setting as it is written in the file: `[floating] interval = "5ms"`.
    private var setting: String? {
        guard let path else { return nil }
        let name: String
        if file.isEmpty {
            name = path
        } else if let table = path.split(separator: ".").first, table.last == "]",
            let bracket = table.firstIndex(of: "["), bracket > table.startIndex
        {
            // `protect[1].path` is in the second [[protect]]; the line number identifies it, so the index is dropped.
            let key = path[table.endIndex...].dropFirst()
            name = "[[\(table[..<bracket])]]" + (key.isEmpty ? "" : " \(key)")
        } else if path.contains(".\""), let end = path.lastIndex(of: "\"") {
            let key = path[path.index(after: end)...].dropFirst()
            name = "[\(path[...end])]" + (key.isEmpty ? "" : " \(key)")
        } else if let dot = path.firstIndex(of: ".") {
            name = "[\(path[..<dot])] \(path[path.index(after: dot)...])"
        } else {
            name = path
        }
        return value.map { "\(name) = \($0)" } ?? name
    }
}

extension ConfigurationProblem {
    /// Creates an error about a setting that isn't in a file.
    init(_ problem: SettingProblem, at path: String) {
        self.init(file: "", path: path, message: problem.message, advice: problem.advice)
    }

    /// Returns the same problem at another location.
    func moved(toFile file: String, line: Int?, path: String?) -> ConfigurationProblem {
        ConfigurationProblem(
            severity, file: file, line: line, path: path, value: value, message: message, advice: advice)
    }

    /// Whether the problem is about the setting at `location`, such as `app[1]`, or about a part of it.
    func isAbout(_ location: String) -> Bool {
        path.map { $0 == location || $0.hasPrefix(location + ".") || $0.hasPrefix(location + "[") } ?? false
    }
}

extension [ConfigurationProblem] {
    /// The problems that aren't warnings.
    var errors: [ConfigurationProblem] { filter { $0.severity == .error } }

    /// The problems by line. Those of one line keep their order.
    var inLineOrder: [ConfigurationProblem] {
        enumerated().sorted { ($0.element.line ?? 0, $0.offset) < ($1.element.line ?? 0, $1.offset) }.map(\.element)
    }
}
