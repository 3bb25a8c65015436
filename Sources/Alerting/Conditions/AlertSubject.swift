internal import ClusterState

/// One thing that can fail in one way, such as a node that can be gone.
public struct AlertSubject: Hashable, Comparable, Sendable {
    /// The way in which something fails. The raw values are in records and in JSON messages.
    public enum Kind: String, CaseIterable, Sendable {
        /// A linked home can't be reached.
        case homeGone = "home_gone"
        /// A node can't be reached.
        case nodeGone = "node_gone"
        /// No node answers for an app.
        case appDown = "app_down"
        /// A published app fails on some nodes.
        case appDegraded = "app_degraded"
        /// The certificate can't be renewed or used.
        case certificate
        /// A source can't be fetched, built or published.
        case source
        /// A mirror can't be brought up to date.
        case mirror
        /// The nightly backup fails.
        case backup
        /// An update has failed, and has stopped.
        case update
        /// A node gets too little power.
        case undervoltage
        /// A node is too hot.
        case heat
        /// A node's card is almost full.
        case cardFull = "card_full"
        /// A node's card has errors.
        case cardFailing = "card_failing"
        /// The daily look for updates, or the download, keeps failing.
        case updateFeed = "update_feed"
        /// There is a new version to install.
        case updateAvailable = "update_available"

        /// Whether nothing is wrong, so that the alert isn't urgent, and doesn't stop the heartbeat.
        var isNotice: Bool { self == .updateAvailable }

        var hardwareProblem: HardwareProblem? { HardwareProblem(rawValue: rawValue) }
    }

    /// The way in which it fails.
    public let kind: Kind
    /// The ID of the node or home, the name of the app, source or mirror, or which update waits; otherwise empty.
    public let id: String

    /// Creates a subject.
    public init(_ kind: Kind, _ id: String) { (self.kind, self.id) = (kind, id) }

    /// Orders subjects as messages list them: by kind, most severe first.
    public static func < (left: Self, right: Self) -> Bool {
        (Kind.allCases.firstIndex(of: left.kind) ?? 0, left.id) < (
            Kind.allCases.firstIndex(of: right.kind) ?? 0, right.id
        )
    }
}

/// The current state of a subject, as the sending node sees it.
public struct AlertCondition: Hashable, Sendable {
    /// Whether a subject fails.
    public enum State: Hashable, Sendable {
        /// It works.
        case ok
        /// It fails. The alert is raised when that has lasted for this multiple of the configured delay.
        case failing(delayFactor: Int)
        /// Nothing can be said, so an alert is neither raised nor resolved.
        case unknown
    }

    /// What the condition is about.
    public let subject: AlertSubject
    /// The name of the node, home or app. It is untrusted text.
    public var name: String
    /// Whether it fails.
    public var state: State
    /// More about a failure, in full sentences; may be empty. It is untrusted text.
    public var detail = ""
    /// Whether another home reports it to the targets that the homes share.
    public var isReportedElsewhere = false

    /// Creates a condition.
    public init(_ subject: AlertSubject, name: String, _ state: State, detail: String = "") {
        (self.subject, self.name, self.state, self.detail) = (subject, name, state, detail)
    }
}
