internal import Wire

extension Configuration {
    /// Returns the Host header values to try in an app's health check, most likely first.
    ///
    /// These are the hosts that clients use, because frameworks such as Django reject any other. `localhost` is last,
    /// for health endpoints that respond only there.
    public func healthCheckHosts(of app: App) -> [String] {
        let routeHosts = app.allRoutes.map(\.host.description)
        guard !app.path.isEmpty else { return routeHosts + ["localhost"] }
        let addresses = floating.addresses.map { $0.isIPv4 ? "\($0)" : "[\($0)]" }
        let mdnsNames = floating.publishedName.map { ["\($0.lowercased()).local"] } ?? []
        return routeHosts + https.names + mdnsNames + addresses + ["localhost"]
    }
}
