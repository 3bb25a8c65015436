internal import ControlAPI
internal import Dashboard
internal import Publishing
internal import Wire

/// Apps and their programs.
enum AppRoutes {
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
        ) { call in ActionResult(try await call.send(RemoveSite(site: call.programHost))) },
        Route(
            .post, "/api/apps/{app}/releases/{release}/publish", scope: .publish,
            summary: "Has all nodes run an earlier release of a program, by its number or ID.",
            returns: ActionResult.self
        ) { call in
            ActionResult(
                try await call.send(ActivateRelease(release: call.required("release"), site: call.programHost)))
        },
    ]

    private static func find(_ call: Call) async throws(APIError) -> (app: AppStatus, all: [AppStatus]) {
        let (name, apps) = (try call.required("app"), try await call.send(GetStatus()).apps ?? [])
        guard let app = apps.first(where: { $0.name == name }) else {
            throw .notFound("The settings have no app with this name. Add it there first.")
        }
        return (app, apps)
    }
}

extension Call {
    /// The pseudo host that stores the program of the parameter `app`. It is never that of a tunnel.
    fileprivate var programHost: HostName {
        get throws(APIError) {
            let name = try required("app")
            guard !name.contains("."), let host = AppSite.host(of: name), AppSite.app(of: host) == name else {
                throw .invalid("\"app\" must be the name of an app from your settings, such as guestbook.")
            }
            return host
        }
    }
}
