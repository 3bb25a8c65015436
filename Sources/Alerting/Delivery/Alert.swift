internal import ClusterState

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
    public init(_ condition: AlertCondition, _ change: Change) {
        (subject, self.change) = (condition.subject, change)
        (name, detail) = (Self.plain(condition.name, maxLength: 64), Self.plain(condition.detail, maxLength: 400))
    }

    /// The event in one short sentence.
    public var summary: String {
        switch change {
        case .raised: wording.failure
        case .resolved: wording.recovery
        case .missed: "Earlier: \(wording.failure) Now: \(wording.recovery)"
        }
    }

    /// The summary, followed by what still works and what to do.
    public var text: String {
        var sentences = [summary]
        if change == .raised { sentences += [detail, wording.advice] }
        if age >= Self.lateAge, change != .missed {
            let minutes = age.components.seconds / 60
            sentences.append("That was \(minutes < 120 ? "\(minutes) minutes" : "\(minutes / 60) hours") ago.")
        }
        if isFlapping, change == .raised {
            sentences.append("This keeps happening, so the next message comes when it has stopped.")
        }
        return sentences.filter { !$0.isEmpty }.joined(separator: " ")
    }

    private var wording: (failure: String, advice: String, recovery: String) {
        if let problem = subject.kind.hardwareProblem {
            return (problem.summary(node: name), problem.advice, problem.resolution(node: name))
        }
        return switch subject.kind {
        case .homeGone:
            (
                "The home \(name) can't be reached.", "Check its power and its Internet connection.",
                "The home \(name) is back."
            )
        case .nodeGone: ("\(name) is gone.", "Check its power and its cable.", "\(name) is back.")
        case .appDown: ("The app \(name) is down.", "Its log may show why.", "The app \(name) answers again.")
        case .appDegraded:
            (
                "The app \(name) fails on some nodes.", "The others answer for it. Its log may show why.",
                "The app \(name) runs on all nodes again."
            )
        case .source: ("The source \(name) can't be deployed.", "", "The source \(name) works again.")
        case .mirror: ("The mirror \(name) is out of date.", "", "The mirror \(name) is up to date again.")
        case .backup: ("The nightly backup has failed.", "", "The nightly backup works again.")
        case .update: ("The update to version \(name) has failed.", "", "Updates need no more attention.")
        case .updateFeed: ("Bramble can't get updates.", "", "Bramble gets updates again.")
        case .updateAvailable: ("Version \(name) is available.", "", "Version \(name) is installed.")
        default: ("The certificate needs attention.", "", "The certificate is fine again.")
        }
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
