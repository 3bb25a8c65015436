internal import ControlAPI
internal import Dashboard

/// "Test my cluster".
enum DrillRoutes {
    /// The running or the latest drill, if there is one.
    struct DrillStatus: Codable, Sendable {
        var drill: DrillReport?
        var text: DrillText?
        /// The URL at which a browser can check the site.
        var probe: String?
    }

    static let all: [Route] = [
        Route(
            .post, "/api/drill", scope: .admin, summary: "Starts a drill, unless one is running.",
            query: [.init("plug", .boolean, "Whether it ends by waiting for a pulled plug.")], returns: DrillStatus.self
        ) { try await send(.start(plug: $0.flag("plug")), $0) },
        Route(
            .get, "/api/drill", scope: .admin, summary: "Returns the running or the latest drill.",
            returns: DrillStatus.self
        ) {
            try await send(.show, $0)
        },
        Route(.delete, "/api/drill", scope: .admin, summary: "Ends the running drill.", returns: DrillStatus.self) {
            try await send(.stop, $0)
        },
    ]

    private static func send(_ request: DrillRequest, _ call: Call) async throws(APIError) -> DrillStatus {
        let report = try await call.send(request).drill
        return DrillStatus(drill: report, text: report.map { DrillText($0) }, probe: call.backend.probeURL())
    }
}
