/// What all conditions with one code have in common.
public struct ConditionDefinition: Sendable {
    /// A kind of subject that the owner can remove. Its alerts then end without a message.
    public struct SubjectKind: Hashable, Sendable {
        private let name: String

        /// Declares a kind.
        public init(_ name: String) { self.name = name }

        /// Identified by its ID.
        package static let node = Self("node")
        package static let home = Self("home")
        /// Identified by its name.
        package static let app = Self("app")
        package static let tunnel = Self("tunnel")
    }

    /// How a condition differs from most.
    public struct Traits: OptionSet, Sendable {
        /// The bits.
        public let rawValue: UInt8

        /// Creates a set.
        public init(rawValue: UInt8) { self.rawValue = rawValue }

        /// Other nodes can't see it, so the node that does tells them.
        public static let local = Self(rawValue: 1)
        /// A node is behind the others. `bramble status` has an exit code for this.
        public static let replication = Self(rawValue: 2)
        /// Advice that is sent once. It isn't urgent, and doesn't stop the heartbeat.
        public static let notice = Self(rawValue: 4)
        /// It leaves the attention light off, because another signal shows it, or other nodes have the fault.
        public static let noLight = Self(rawValue: 8)
        /// Advice that switches the attention light on.
        public static let light = Self(rawValue: 16)
        /// Its details may quote settings, so alerts leave them out.
        public static let confidential = Self(rawValue: 32)
        /// It is usual after a start, so the attention light waits for 30 seconds.
        public static let lateLight = Self(rawValue: 64)
    }

    /// The default severity.
    public let severity: Condition.Severity
    /// The default multiple of the configured delay after which it alerts.
    public let delayFactor: Int
    /// How it differs from most conditions.
    public let traits: Traits
    let page: Fix.Page
    let action: Fix.Action
    package let subjectKind: SubjectKind?
    /// The conditions that hide this one.
    public let causes: [Condition.Code]
    /// The conditions that hide this one if they have the same subject.
    package let ownCauses: [Condition.Code]
    /// In these templates, % stands for the subject's name.
    let title: String
    let recovery: String?

    /// Returns the title for a subject's name.
    public func title(for name: String) -> String { title.replacing("%", with: name) }

    /// Returns the line that says that the problem has ended, without a period.
    public func recovery(for name: String) -> String { (recovery ?? "Solved: " + title).replacing("%", with: name) }
}

extension Condition {
    /// Whether the catalog has this condition as a cause of another.
    package func explains(_ other: AlertSubject) -> Bool {
        // Without a subject, the failure is the whole web server's.
        let isSameSubject = AlertSubject(other.kind, subject) == other || code == .visitFailed && subject.isEmpty
        return other.kind.definition.causes.contains(code)
            || other.kind.definition.ownCauses.contains(code) && isSameSubject
    }
}
