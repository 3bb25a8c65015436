public import Wire

extension Configuration {
    /// Returns the Host header values to try in an app's health check, most likely first.
    ///
    /// These are the hosts that clients use, because frameworks such as Django reject any other. `localhost` is last,
    /// for health endpoints that respond only there. An explicit `check_host` replaces them all.
    public func healthCheckHosts(of app: App, leasedAddress: IPAddress?) -> [String] {
        if let host = app.healthCheckHost { return [host.description] }
        let routeHosts = app.allRoutes.map(\.host.description)
        let otherHosts = app.path.isEmpty ? ["localhost"] : healthCheckHosts(leasedAddress: leasedAddress)
        return Self.removingDuplicates(routeHosts + otherHosts)
    }

    /// Returns the Host header values to try for an upstream that clients reach under any of the cluster's names and
    /// floating addresses. `localhost` is last.
    public func healthCheckHosts(leasedAddress: IPAddress?) -> [String] {
        let siteNames = hosts.flatMap { [$0.host] + $0.aliases }
        let names = https.names.filter { !$0.hasPrefix("*") } + (siteNames + http.statusNames).map(\.description)
        let mdnsNames = floating.publishedName.map { ["\($0.lowercased()).local"] } ?? []
        var addresses = floating.addresses
        if floating.usesDHCP, let leasedAddress { addresses.append(leasedAddress) }
        let literals = addresses.map { $0.isIPv4 ? "\($0)" : "[\($0)]" }
        return Self.removingDuplicates(names + mdnsNames + literals + ["localhost"])
    }

    private static func removingDuplicates(_ hosts: [String]) -> [String] {
        var seen: Set<String> = []
        return hosts.filter { seen.insert($0).inserted }
    }
}
