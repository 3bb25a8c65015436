internal import Alerting

/// What one request tells a target: a group of alerts, or a test.
struct AlertMessage: Hashable, Sendable {
    /// The alerts, most severe first; empty for a test.
    let alerts: [Alert]
    /// The name of the sending home; nil if it has no linked homes.
    let home: String?

    /// Creates a message. Without alerts, it is a test.
    init(_ alerts: [Alert], home: String?) {
        (self.alerts, self.home) = (alerts, home.map { PlainText.line($0, maxLength: 32) })
    }

    /// Whether something fails now.
    var isUrgent: Bool { alerts.contains { $0.change == .raised && !$0.subject.isNotice } }

    /// Who sends the message, such as "Bramble at parents".
    var sender: String { "Bramble" + (home.map { " at \($0)" } ?? "") }

    /// One line for the notification.
    var title: String {
        let raised = alerts.count { $0.change == .raised }
        let counts = [
            raised == 0 ? nil : "\(raised) \(raised == 1 ? "problem" : "problems")",
            raised == alerts.count ? nil : "\(alerts.count - raised) resolved",
        ]
        let summary =
            alerts.isEmpty
            ? "Test"
            : alerts.count == 1
                ? String(alerts[0].summary.dropLast()) : counts.compactMap { $0 }.joined(separator: ", ")
        return "\(sender): \(summary)"
    }

    /// Returns a line for each alert, within a limit. If the full texts don't fit, it has the summaries; if those
    /// don't, the first of them and the number of the others.
    /// - Parameter escape: Makes text safe for the target's markup. The limit applies to its result.
    func body(maxBytes: Int, escape: (String) -> String = { $0 }) -> String {
        guard !alerts.isEmpty else { return escape("This is a test. Alerts will arrive here.") }
        let full = alerts.map { escape($0.text) }.joined(separator: "\n")
        if full.utf8.count <= maxBytes { return full }
        var lines = alerts.map { escape($0.summary) }
        var rest: [String] = []
        while !lines.isEmpty, (lines + rest).reduce(0, { $0 + $1.utf8.count + 1 }) > maxBytes {
            lines.removeLast()
            rest = [escape("And \(alerts.count - lines.count) more.")]
        }
        return (lines + rest).joined(separator: "\n")
    }
}

/// Why a target hasn't taken a request.
struct DeliveryError: Error, Hashable, Sendable {
    /// What happened and what to do, in full sentences without secrets.
    let reason: String
    /// The pause that the target has asked for.
    let retryAfter: Duration?
    /// Whether there was no response at all.
    let isUnreachable: Bool

    /// Creates an error.
    init(_ reason: String, retryAfter: Duration? = nil, isUnreachable: Bool = false) {
        (self.reason, self.retryAfter, self.isUnreachable) = (reason, retryAfter, isUnreachable)
    }
}
