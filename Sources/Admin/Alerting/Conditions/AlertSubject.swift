/// One thing that can fail in one way, such as a node that can be gone.
public struct AlertSubject: Hashable, Comparable, Sendable {
    /// The way in which it fails.
    public let kind: Condition.Code
    /// The condition's subject, or a hash if that is too long for the name of a record.
    public let id: String

    private static let maxIDLength = 48

    /// Creates a subject.
    public init(_ kind: Condition.Code, _ id: String) {
        self.kind = kind
        self.id = id.utf8.count <= Self.maxIDLength ? id : Self.shortened(id)
    }

    /// Identifies the subject in shared records.
    var recordID: String { "\(kind.rawValue) \(id)" }

    /// Whether its alert isn't urgent.
    var isNotice: Bool { kind.definition.traits.contains(.notice) }

    /// Whether its alert stops the heartbeat. A heartbeat that stopped for its own failure could never recover.
    var stopsHeartbeat: Bool { !isNotice && kind != .heartbeat }

    /// Whether it is a failure of alerting itself.
    var isAboutDelivery: Bool { kind == .alertDelivery || kind == .heartbeat }

    /// Whether it also fails when only this home's connection does.
    var dependsOnConnection: Bool { kind == .homeGone || isAboutDelivery }

    /// Orders subjects as messages list them: by kind.
    public static func < (left: Self, right: Self) -> Bool {
        left.kind == right.kind ? left.id < right.id : left.kind.position < right.kind.position
    }

    /// The start of the ID, and its FNV-1a hash.
    private static func shortened(_ id: String) -> String {
        let hash = id.utf8.reduce(UInt32(2_166_136_261)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return "\(id.filter(\.isASCII).prefix(36))...\(String(hash, radix: 16))"
    }
}

/// The current state of a subject, as the sending node sees it.
public struct AlertObservation: Hashable, Sendable {
    /// Whether a subject fails.
    public enum State: Hashable, Sendable {
        /// It works.
        case ok
        /// It fails. The alert is raised when that has lasted for this multiple of the configured delay.
        case failing(delayFactor: Int)
        /// Nothing can be said, so an alert is neither raised nor resolved.
        case unknown
    }

    /// What it is about.
    public let subject: AlertSubject
    /// The name of the node, home or app. It is untrusted text.
    public var name: String
    /// Whether it fails.
    public var state: State
    /// More about a failure, in full sentences; may be empty. It is untrusted text.
    public var detail = ""
    /// Whether another home reports it to the targets that the homes share.
    public var isReportedElsewhere = false

    /// Creates an observation.
    public init(_ subject: AlertSubject, name: String, _ state: State, detail: String = "") {
        (self.subject, self.name, self.state, self.detail) = (subject, name, state, detail)
    }
}
