/// One event for a message: a failure, its end, or both.
public struct Alert: Hashable, Sendable {
    /// What has happened. The raw values are in JSON messages.
    public enum Change: String, Sendable {
        /// The subject fails.
        case raised
        /// The subject works again.
        case resolved
        /// The subject has failed and recovered before the target could be told.
        case missed
    }

    /// What the alert is about.
    public let subject: AlertSubject
    /// What has happened.
    public let change: Change
    /// The name of the node, home or app, without control characters.
    public let name: String
    /// Whether the subject has failed so often that further changes are held back.
    public var isFlapping = false
    /// How long ago the failure began, or the subject recovered.
    public var age = Duration.zero
    private let detail: String

    /// The age from which the text says it.
    private static let lateAge = Duration.seconds(600)

    /// Creates an alert.
    public init(_ condition: AlertObservation, _ change: Change) {
        (subject, self.change) = (condition.subject, change)
        (name, detail) = (Self.plain(condition.name, maxLength: 64), Self.plain(condition.detail, maxLength: 600))
    }

    /// The event in one short sentence.
    public var summary: String {
        let definition = subject.kind.definition
        let (failure, recovery) = (definition.title(for: name) + ".", definition.recovery(for: name) + ".")
        return switch change {
        case .raised: failure
        case .resolved: recovery
        case .missed: "Earlier: \(failure) Now: \(recovery)"
        }
    }

    /// The summary, followed by what still works and what to do.
    public var text: String {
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

    /// Returns untrusted text as one line of at most `maxLength` code points, without invisible characters.
    static func plain(_ text: String, maxLength: Int) -> String {
        let hidden: [Unicode.GeneralCategory] = [.control, .format, .lineSeparator, .paragraphSeparator]
        let scalars = text.unicodeScalars.prefix(maxLength).map {
            hidden.contains($0.properties.generalCategory) ? " " : $0
        }
        return String(String.UnicodeScalarView(scalars)) + (text.unicodeScalars.count > maxLength ? "..." : "")
    }
}
