internal import Balancing
internal import Containers
internal import ControlAPI
internal import ReverseProxy
internal import Settings
internal import Wire

/// Checks for `bramble check`: whether each app responds on this node, and what its backup origins resolve to.
enum AppChecks {
    static func findings(_ configuration: Configuration, leasedAddress: IPAddress?) -> [Finding] {
        configuration.apps.flatMap { app in
            [checkApp(app, in: configuration, leasedAddress: leasedAddress)]
                + app.backups.compactMap { backup -> Finding? in
                    guard case .server(let origin) = backup else { return nil }
                    return checkBackup(origin, of: app, configuration.floating.addresses)
                }
        }
    }

    private static func checkApp(_ app: Configuration.App, in configuration: Configuration, leasedAddress: IPAddress?)
        -> Finding
    {
        let subject = "app \(app.name)"
        let check = UpstreamHealthCheck(
            port: app.port, path: app.healthCheckPath,
            hosts: configuration.healthCheckHosts(of: app, leasedAddress: leasedAddress),
            isSecure: configuration.https.redirectsHTTP)
        let isClosed = ContainerSockets(of: app.name)?.isListening == false
        guard let problem = isClosed ? .connectionRefused : check.runBlocking() else {
            return .good(subject, "it answers at port \(app.port)")
        }
        let hasImage = app.container.isEnabled
        let advice =
            hasImage
            ? "`bramble status` or `bramble logs --app \(app.name)` shows why. If its port or its check is wrong, correct "
                + "that under [[app]]."
            : "Start your program on this node, and look at what it logs. If it listens at another port, or its check is "
                + "at another address, correct that under [[app]]."
        return .warning(
            subject, problem.message(for: hasImage ? nil : app.port),
            unaffected: "visitors, if it runs on another node", advice: advice)
    }

    private static func checkBackup(_ backup: WebOrigin, of app: Configuration.App, _ floatingAddresses: [IPAddress])
        -> Finding?
    {
        let subject = "backup of \(app.name)"
        let addresses = UpstreamHealthCheck.resolveAddresses(of: backup)
        let advice = "Correct `backup` under [[app]]."
        if addresses.isEmpty {
            return .warning(
                subject, "no host is called \(backup.host)", unaffected: "visitors, as long as a node can answer",
                advice: advice)
        }
        guard let floatingAddress = addresses.first(where: floatingAddresses.contains) else { return nil }
        return .warning(
            subject,
            "\(backup) leads to \(floatingAddress), the floating address, so requests would go round in circles",
            unaffected: "visitors, as long as a node can answer", advice: advice)
    }
}
