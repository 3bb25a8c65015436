internal import Alerting

/// The current state of a subject, as the sending node sees it.
struct AlertObservation: Hashable, Sendable {
    /// Whether a subject fails.
    enum State: Hashable, Sendable {
        /// It works.
        case ok
        /// It fails. The alert is raised when that has lasted for this multiple of the configured delay.
        case failing(delayFactor: Int)
        /// Nothing can be said, so an alert is neither raised nor resolved.
        case unknown
    }

    /// What it is about.
    let subject: AlertSubject
    /// The name of the node, home or app. It is untrusted text.
    var name: String
    /// Whether it fails.
    var state: State
    /// More about a failure, in full sentences; may be empty. It is untrusted text.
    var detail = ""
    /// Whether another home reports it to the targets that the homes share.
    var isReportedElsewhere = false

    /// Creates an observation.
    init(_ subject: AlertSubject, name: String, _ state: State, detail: String = "") {
        (self.subject, self.name, self.state, self.detail) = (subject, name, state, detail)
    }
}

extension AlertSubject {
    /// Whether its alert isn't urgent.
    var isNotice: Bool { kind.definition.traits.contains(.notice) }

    /// Whether its alert stops the heartbeat. A heartbeat that stopped for its own failure could never recover.
    var stopsHeartbeat: Bool { !isNotice && kind != .heartbeat }

    /// Whether it is a failure of alerting itself.
    var isAboutDelivery: Bool { kind == .alertDelivery || kind == .heartbeat }

    /// Whether it also fails when only this home's connection does.
    var dependsOnConnection: Bool { kind == .homeGone || isAboutDelivery }
}
