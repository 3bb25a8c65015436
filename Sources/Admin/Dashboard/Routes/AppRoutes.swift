internal import ControlAPI
internal import Wire

/// Apps and their programs.
enum AppRoutes {
    private static let node = Route.Parameter("node", .string, "A node's name or ID. Default: the node that answers.")

    static let all: [Route] = [
        Route(
            .get, "/api/apps/{app}", scope: .publish,
            summary: "Returns an app's state and releases, as `bramble app status --json` does.",
            returns: AppStatus.self
        ) { call in try await find(call).app },
        .upload(
            .post, "/api/apps/{app}/program", scope: .publish,
            summary: "Publishes a tar or a zip with a program called run. The nodes then change to it one by one.",
            returns: PublishReport.self
        ) { call in
            let (app, all) = try await find(call)
            if let conflict = app.portConflict(among: all) { throw APIError.refused(conflict) }
            var report = try await call.publish(.program, to: call.programHost)
            // They are about the pages of a site.
            (report.warnings, report.startPages) = (nil, nil)
            return report
        },
        Route(
            .delete, "/api/apps/{app}/program", scope: .admin, summary: "Takes an app's program off all nodes.",
            returns: ActionResult.self
        ) { call in ActionResult(try await call.send(.removeSite(site: call.programHost))) },
        Route(
            .delete, "/api/apps/{app}/state", scope: .admin,
            summary: "Takes an app's program off all nodes, and deletes what it has stored there.",
            returns: ActionResult.self
        ) { call in ActionResult(try await call.send(.purgeApp(call.required("app")))) },
        Route(
            .post, "/api/apps/{app}/releases/{release}/publish", scope: .publish,
            summary: "Has all nodes run an earlier release of a program, by its number or ID.",
            returns: ActionResult.self
        ) { call in
            ActionResult(try await call.send(.rollBack(release: call.required("release"), site: call.programHost)))
        },
        Route(
            .post, "/api/apps/{app}/drain", scope: .admin, summary: "Stops sending requests to an app on one node.",
            query: [node], returns: ActionResult.self
        ) { call in ActionResult(try await call.send(.drainApp(call.required("app"), node: call.string("node")))) },
        Route(
            .post, "/api/apps/{app}/resume", scope: .admin, summary: "Sends requests to a drained app again.",
            query: [node], returns: ActionResult.self
        ) { call in ActionResult(try await call.send(.resumeApp(call.required("app"), node: call.string("node")))) },
    ]

    private static func find(_ call: Call) async throws(APIError) -> (app: AppStatus, all: [AppStatus]) {
        let (name, apps) = (try call.required("app"), try await call.send(.status, for: \.status).apps ?? [])
        guard let app = apps.first(where: { $0.name == name }) else {
            throw .notFound("The settings have no app with this name. Add it there first.")
        }
        return (app, apps)
    }
}
