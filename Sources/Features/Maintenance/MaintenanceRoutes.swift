internal import ControlAPI
internal import Dashboard

/// The logs, the support file, and restarting or switching off.
enum MaintenanceRoutes {
    static let all: [Route] = [
        Route(
            .get, "/api/logs", scope: .admin, summary: "Returns the latest log lines of all nodes, merged.",
            query: [
                .init("node", .string, "Only this node: its name, its ID, or at least four digits of the ID."),
                .init("app", .string, "The log of this app instead of Bramble's."),
                .init("tunnel", .string, "The log of this tunnel's connector instead of Bramble's."),
                .init("level", .string, "Only lines of at least this level: debug, info, notice, warning or error."),
                .init("text", .string, "Only lines that contain this text, in any case. At most 200 bytes."),
                .init("limit", .integer, "How many lines, from 1 to 1000. Default: 200."),
                .init("max_age_seconds", .integer, "Only lines that are at most this old."),
            ],
            returns: LogReport.self
        ) { call in
            try await call.send(try request(from: call))
        },
        .download(
            "/api/support", scope: .admin,
            summary: "Returns a zip archive with the status, settings, events and logs of all nodes, without secrets.",
            produces: "application/zip"
        ) { call in
            let file = try await call.send(GetSupportFile())
            return .stream("application/zip", fileName: "bramble-support.zip") { try await $0(file.bytes) }
        },
        power(.reboot, "/api/nodes/{node}/restart", "Lets a node finish its requests, and restarts its machine."),
        power(
            .poweroff, "/api/nodes/{node}/poweroff", "Lets a node finish its requests, and switches its machine off."),
    ]

    private static func power(_ action: PowerRequest.Action, _ path: String, _ summary: String) -> Route {
        Route(.post, path, scope: .admin, summary: summary, returns: ActionResult.self) { call in
            ActionResult(try await call.send(PowerRequest(action, node: try call.required("node"))))
        }
    }

    private static func request(from call: Call) throws(APIError) -> LogRequest {
        var request = LogRequest(
            node: call.string("node"), app: call.string("app"), tunnel: call.string("tunnel"),
            text: call.string("text"), limit: try call.integer("limit", in: 1...LogRequest.maxLimit))
        request.maxAgeSeconds = try call.integer("max_age_seconds", in: 1...LogRequest.maxAgeLimit)
        if let name = call.string("level") {
            request.level = LogLine.Level(rawValue: name)
            if request.level == nil { throw .invalid("\"level\" must be debug, info, notice, warning or error.") }
        }
        return request
    }
}
