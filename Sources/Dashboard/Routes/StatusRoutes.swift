internal import ControlAPI

/// The node's status.
enum StatusRoutes {
    static let all: [Route] = [
        Route(
            .get, "/api/status", scope: .read, summary: "Returns this node's status, as `bramble status --json` does.",
            returns: StatusReport.self
        ) { call in
            try await call.send(.status, for: \.status)
        }
    ]
}
