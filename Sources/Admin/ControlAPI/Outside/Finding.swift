/// The result of one check of `bramble check`, with advice.
public struct Finding: Hashable, Sendable, Codable {
    /// The severity of a finding.
    public enum Severity: String, Hashable, Sendable, Codable, CaseIterable {
        /// Nothing is wrong.
        case good
        /// The node works, but with limitations.
        case warning
        /// Something will not work.
        case problem

        /// The symbol printed before the finding.
        public var symbol: String {
            switch self {
            case .good: "✓"
            case .warning: "!"
            case .problem: "✗"
            }
        }
    }

    /// The finding's severity.
    public var severity: Severity
    /// What was checked, in a word or two, such as `site`.
    public var subject: String
    /// The description of the result.
    public var message: String
    /// What still works despite the problem; nil for a good finding.
    public var unaffected: String?
    /// How to fix the problem; nil for a good finding.
    public var advice: String?

    /// Creates a finding.
    public init(
        severity: Severity, subject: String, message: String, unaffected: String? = nil, advice: String? = nil
    ) {
        (self.severity, self.subject, self.message) = (severity, subject, message)
        (self.unaffected, self.advice) = (unaffected, advice)
    }

    /// A finding that nothing is wrong.
    public static func good(_ subject: String, _ message: String) -> Finding {
        Finding(severity: .good, subject: subject, message: message)
    }

    /// A finding that the node works, but with limitations.
    public static func warning(
        _ subject: String, _ message: String, unaffected: String? = nil, advice: String
    ) -> Finding {
        Finding(severity: .warning, subject: subject, message: message, unaffected: unaffected, advice: advice)
    }

    /// A finding that something will not work.
    public static func problem(
        _ subject: String, _ message: String, unaffected: String? = nil, advice: String
    ) -> Finding {
        Finding(severity: .problem, subject: subject, message: message, unaffected: unaffected, advice: advice)
    }

    enum CodingKeys: String, CodingKey {
        case subject, unaffected, advice
        case severity = "mark"
        case message = "found"
    }
}
