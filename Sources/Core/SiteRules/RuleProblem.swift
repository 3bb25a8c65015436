/// A line of a rules file that is invalid or has no effect, with the reason.
public struct RuleProblem: Hashable, Sendable, CustomStringConvertible {
    /// `_redirects` or `_headers`.
    public let file: String
    /// The 1-based line number.
    public let line: Int
    /// A user-facing explanation of the problem and its fix.
    public let reason: String

    /// Creates a problem for a line of a rules file.
    public init(file: String, line: Int, reason: String) { (self.file, self.line, self.reason) = (file, line, reason) }

    /// The maximum size of a rules file in bytes. A larger file is ignored.
    public static let maxFileSize = UInt64(RuleFile.maxBytes)

    /// The file, line and reason, for display.
    public var description: String { "\(file), line \(line): \(reason)" }
}
