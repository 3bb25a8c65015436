internal import Wire

extension Configuration {
    /// The hosts that an app's visitors ask for, the most likely one first. Its health check uses them: frameworks such as Django
    /// refuse any other `Host`. `localhost` is last, for health paths that only answer there.
    public func healthCheckHosts(of app: App) -> [String] {
        let routeHosts = app.allRoutes.map(\.host.description)
        guard !app.path.isEmpty else { return routeHosts + ["localhost"] }
        let addresses = floating.addresses.map { $0.isIPv4 ? "\($0)" : "[\($0)]" }
        let mdnsNames = floating.publishedName.map { ["\($0.lowercased()).local"] } ?? []
        return routeHosts + https.names + mdnsNames + addresses + ["localhost"]
    }
}
