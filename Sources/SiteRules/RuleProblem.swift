/// A line of a file of rules that is not followed, and why.
public struct RuleProblem: Hashable, Sendable, CustomStringConvertible {
    /// `_redirects` or `_headers`.
    public let file: String
    /// The first is 1.
    public let line: Int
    /// What is wrong with it and what to do, for people.
    public let reason: String

    /// A problem of which this is known.
    public init(file: String, line: Int, reason: String) { (self.file, self.line, self.reason) = (file, line, reason) }

    /// The longest file of rules, in bytes. A longer one is not followed.
    public static let maxFileSize = UInt64(RuleFile.maxBytes)

    /// The place and the reason, for people.
    public var description: String { "\(file), line \(line): \(reason)" }
}
