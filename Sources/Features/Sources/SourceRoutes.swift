internal import ControlAPI
internal import Dashboard

/// The routes that follow from no single operation.
enum SourceRoutes {
    static let all: [Route] = [
        Route(
            .get, "/api/sources/{name}/log", scope: .admin, summary: "Returns the end of the last build's log.",
            query: [.init("preview", .boolean, "Whether to return the log of the last preview that failed.")],
            returns: SourceReply.self
        ) { call in
            let name = try call.required("name")
            if call.flag("preview") { return try await call.send(GetPreviewLog(name: name)) }
            return try await call.send(GetBuildLog(name: name))
        }
    ]
}
