internal import Settings
internal import Wire

/// The value of a build's variable `URL`.
enum BuildURL {
    /// Returns a site's address without a slash at its end. The main site (nil) has the first public name that no other
    /// site or app has, or else the address in the LAN.
    static func make(for site: HostName?, _ snapshot: DaemonState.Snapshot) -> String {
        guard let node = snapshot.node else { return SiteURL.make(snapshot) }
        let (names, configuration) = (VisitorNames(snapshot, node), snapshot.configuration)
        var taken = names.sites + configuration.sources.compactMap(\.site) + configuration.hosts.flatMap(\.aliases)
        taken += configuration.apps.flatMap(\.allRoutes).filter { $0.path == "/" }.map(\.host)
        guard let host = site ?? names.publicNames.first(where: { !taken.contains($0) }) else {
            return SiteURL.make(snapshot)
        }
        if names.usesHTTPS(host) || names.hasProxy && host.isPublic { return "https://\(host)" }
        return "http://\(host)" + (snapshot.httpPort == 80 || !names.publicNames.isEmpty ? "" : ":\(snapshot.httpPort)")
    }
}
