internal import ControlAPI

/// The result of ``TestAlert``.
struct AlertTestResult: Codable, Hashable, Sendable {
    /// The tested targets. One that hasn't taken the test has a `problem`.
    let alerts: [AlertTargetStatus]
}

/// Sends a test message.
struct TestAlert: ControlOperation {
    typealias Output = AlertTestResult
    static let signature = Signature.flat("test_alert")
    static let endpoints: [Endpoint<AlertTestResult>] = [
        .init(
            .post, "/api/alerts/test", scope: .admin, summary: "Sends a test message, as `bramble alert test` does.",
            query: [.init("name", .string, "The name of one alert, or `heartbeat`. Default: all of them.")])
    ]

    /// The alert; nil for all of them and the heartbeat.
    var name: String?

    var permissions: [Permission] { [.group] }
}
