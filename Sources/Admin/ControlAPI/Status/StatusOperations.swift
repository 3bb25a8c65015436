/// Returns the node's status report.
package struct GetStatus: ControlOperation {
    package typealias Output = StatusReport
    package static let signature = Signature.flat("status", output: ["status"])
    package static let endpoints: [Endpoint<StatusReport>] = [
        .init(
            .get, "/api/status", scope: .read, summary: "Returns this node's status, as `bramble status --json` does.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group, .peers] }
}

/// Returns the visit statistics of all nodes for the last day.
package struct GetVisits: ControlOperation {
    package typealias Output = VisitReport
    package static let signature = Signature.flat("visits", output: ["visits"])
    package static let endpoints: [Endpoint<VisitReport>] = [
        .init(.get, "/api/visits", scope: .read, summary: "Returns the last day's visits, of all nodes.")
    ]

    package init() {}

    package var permissions: [Permission] { [.group] }
}

/// Dismisses the current advice with a code.
package struct DismissAdvice: ControlOperation {
    package static let signature = Signature.flat("dismiss")

    /// The condition's code.
    package var name: String

    package init(code: String) { name = code }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }
}

/// Shows dismissed advice again.
package struct UndismissAdvice: ControlOperation {
    package static let signature = Signature.flat("undismiss")

    /// The condition's code.
    package var name: String

    package init(code: String) { name = code }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }
}

/// The result of ``TestAlert``.
package struct AlertTestResult: Codable, Hashable, Sendable {
    /// The tested targets. One that hasn't taken the test has a `problem`.
    package let alerts: [AlertTargetStatus]

    package init(alerts: [AlertTargetStatus]) { self.alerts = alerts }
}

/// Sends a test message.
package struct TestAlert: ControlOperation {
    package typealias Output = AlertTestResult
    package static let signature = Signature.flat("test_alert")
    package static let endpoints: [Endpoint<AlertTestResult>] = [
        .init(
            .post, "/api/alerts/test", scope: .admin, summary: "Sends a test message, as `bramble alert test` does.",
            query: [.init("name", .string, "The name of one alert, or `heartbeat`. Default: all of them.")])
    ]

    /// The alert; nil for all of them and the heartbeat.
    package var name: String?

    package init(name: String? = nil) { self.name = name }

    package var permissions: [Permission] { [.group] }
}
