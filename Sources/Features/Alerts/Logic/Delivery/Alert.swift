internal import Alerting

/// One event for a message: a failure, its end, or both.
struct Alert: Hashable, Sendable {
    /// What has happened. The raw values are in JSON messages.
    enum Change: String, Sendable {
        /// The subject fails.
        case raised
        /// The subject works again.
        case resolved
        /// The subject has failed and recovered before the target could be told.
        case missed
    }

    /// What the alert is about.
    let subject: AlertSubject
    /// What has happened.
    let change: Change
    /// The name of the node, home or app, without control characters.
    let name: String
    /// Whether the subject has failed so often that further changes are held back.
    var isFlapping = false
    /// How long ago the failure began, or the subject recovered.
    var age = Duration.zero
    private let detail: String

    /// The age from which the text says it.
    private static let lateAge = Duration.seconds(600)

    /// Creates an alert.
    init(_ condition: AlertObservation, _ change: Change) {
        (subject, self.change) = (condition.subject, change)
        (name, detail) = (
            PlainText.line(condition.name, maxLength: 64), PlainText.line(condition.detail, maxLength: 600)
        )
    }

    /// The event in one short sentence.
    var summary: String {
        let definition = subject.kind.definition
        let (failure, recovery) = (definition.title(for: name) + ".", definition.recovery(for: name) + ".")
        return switch change {
        case .raised: failure
        case .resolved: recovery
        case .missed: "Earlier: \(failure) Now: \(recovery)"
        }
    }

    /// The summary, followed by what still works and what to do.
    var text: String {
        var sentences = [summary]
        if change == .raised { sentences.append(detail) }
        if age >= Self.lateAge, change != .missed {
            let minutes = age.components.seconds / 60
            sentences.append("That was \(minutes < 120 ? "\(minutes) minutes" : "\(minutes / 60) hours") ago.")
        }
        if isFlapping, change == .raised {
            sentences.append("This keeps happening, so the next message comes when it has stopped.")
        }
        return sentences.filter { !$0.isEmpty }.joined(separator: " ")
    }
}
