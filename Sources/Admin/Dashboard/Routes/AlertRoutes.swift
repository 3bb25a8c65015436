internal import ControlAPI

/// Alerts. Their targets are settings, and the status has their state.
enum AlertRoutes {
    /// The result of a test.
    struct TestResult: Codable, Sendable {
        /// The tested targets. One that hasn't taken the test has a `problem`.
        let alerts: [AlertTargetStatus]
    }

    static let all: [Route] = [
        Route(
            .post, "/api/alerts/test", scope: .admin, summary: "Sends a test message, as `bramble alert test` does.",
            query: [.init("name", .string, "The name of one alert, or `heartbeat`. Default: all of them.")],
            returns: TestResult.self
        ) { call in
            TestResult(alerts: try await call.send(.testAlert(name: call.string("name")), for: \.alerts))
        }
    ]
}
