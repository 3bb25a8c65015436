/// One problem of the cluster.
///
/// Conditions are the only source of the status, its exit code, alerts, the heartbeat and the attention light. A feature
/// reports what fails now. ``Code`` has the rest: the title, the severity, the fix and the causes.
public struct Condition: Codable, Hashable, Sendable {
    /// How bad a problem is, worst first.
    public enum Severity: String, ExtensibleEnum, Comparable {
        /// Visitors are affected.
        case outage
        /// Redundancy or data is at risk.
        case risk
        /// Everything works.
        case advice

        /// The value for a severity of a newer version.
        public static let fallback = risk

        /// Whether `left` is worse.
        public static func < (left: Self, right: Self) -> Bool { left.position < right.position }
    }

    /// The kind of problem.
    public let code: Code
    /// What has the problem: the ID of a node or home, the name of an app, an address. Empty for the whole cluster.
    public let subject: String
    /// What people call the subject. It is untrusted text.
    public let name: String
    /// How bad it is.
    public var severity: Severity
    /// For how long this node has known of it.
    public var sinceSeconds: UInt64 = 0
    /// One short line, without a period.
    public var title: String
    /// What happened, what still works and what to do, in full sentences. It is untrusted text, and leaves the LAN in
    /// alerts.
    public var details: String
    /// The dashboard's page on which the problem is caused.
    public let page: Fix.Page
    /// The first step of the repair.
    public var fix: Fix
    /// Whether the owner has dismissed this advice.
    public var isDismissed = false

    /// The entries for the status's `warnings`.
    public var warnings: [String] = []
    /// The multiple of the configured delay after which it alerts.
    public var delayFactor = 1
    /// Whether it is normal for a while, as during a deployment, and so is only shown once its alert is due.
    public var isExpected = false
    /// Whether a retry is running. Until that ends, its alert is neither raised nor resolved.
    public var isRetrying = false

    enum CodingKeys: String, CodingKey {
        case code, subject, name, severity, title, details, page, fix
        case sinceSeconds = "since_seconds"
        case isDismissed = "dismissed"
    }

    /// Creates a condition with the defaults of its code.
    /// - Parameters:
    ///   - name: Nil if it is the same as `subject`.
    ///   - page: Nil for that of the code. Gossip doesn't carry it.
    ///   - message: The details, and the warning. The details leave out a first sentence that repeats the title.
    public init(_ code: Code, _ subject: String = "", name: String? = nil, page: Fix.Page? = nil, message: String) {
        let definition = code.definition
        (self.code, self.subject, self.name) = (code, subject, name ?? subject)
        (severity, self.page, delayFactor) = (definition.severity, page ?? definition.page, definition.delayFactor)
        title = definition.title(for: self.name)
        details = String(message.trimmingPrefix(title + ". "))
        fix = Fix(definition.action, page: self.page, subject: subject, name: self.name)
        warnings = message.isEmpty ? [] : [message]
    }

    /// Identifies the problem for as long as it lasts.
    public var id: AlertSubject { AlertSubject(code, subject) }

    /// The title and the details.
    public var text: String { details.isEmpty ? "\(title)." : "\(title). \(details)" }

    /// Returns a copy in which one property differs from the default.
    public func with<Value>(_ property: WritableKeyPath<Self, Value>, _ value: Value) -> Self {
        var copy = self
        copy[keyPath: property] = value
        return copy
    }

    /// Adds another report of the same problem.
    mutating func merge(_ other: Self) {
        if !other.details.isEmpty, !details.contains(other.details) { append(other.details) }
        warnings += other.warnings.filter { !warnings.contains($0) }
        (severity, delayFactor) = (min(severity, other.severity), min(delayFactor, other.delayFactor))
        (isExpected, isRetrying) = (isExpected && other.isExpected, isRetrying && other.isRetrying)
    }

    mutating func append(_ sentences: String) { details += details.isEmpty ? sentences : " " + sentences }
}

/// An enum in JSON to which a newer version may add cases.
public protocol ExtensibleEnum: RawRepresentable<String>, CaseIterable, Codable, Hashable, Sendable {
    /// The case that stands for unknown ones.
    static var fallback: Self { get }
}

extension ExtensibleEnum {
    /// Decodes a case, or else the fallback.
    public init(from decoder: any Decoder) throws { self = Self(rawValue: try String(from: decoder)) ?? .fallback }

    var position: Int { Self.allCases.prefix { $0 != self }.count }
}

extension Condition {
    /// A copy that adds nothing to the status's `warnings`, for what another field of the status says.
    package var withoutWarning: Self { with(\.warnings, []) }
}
