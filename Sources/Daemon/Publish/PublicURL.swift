internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Settings
internal import Wire

/// Finds the address at which visitors open a site.
enum PublicURL {
    /// See `SiteHosting.publicURL`.
    static func make(for site: HostName?, reserved: [HostName], _ snapshot: DaemonState.Snapshot) -> String {
        guard let node = snapshot.node else { return SiteURL.make(snapshot) }
        let (names, configuration) = (VisitorNames(snapshot, node), snapshot.configuration)
        var taken = names.sites + reserved + configuration.hosts.flatMap(\.aliases)
        taken += configuration.apps.flatMap(\.allRoutes).filter { $0.path == "/" }.map(\.host)
        guard let host = site ?? names.publicNames.first(where: { !taken.contains($0) }) else {
            return SiteURL.make(snapshot)
        }
        if names.usesHTTPS(host) || names.hasProxy && host.isPublic { return "https://\(host)" }
        return "http://\(host)" + (snapshot.httpPort == 80 || !names.publicNames.isEmpty ? "" : ":\(snapshot.httpPort)")
    }
}

extension VisitorNames {
    init(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot) {
        self.init(
            configuration: snapshot.configuration,
            sites: node.site.hosts.filter { $0.current != nil }.compactMap(\.site).filter {
                AppSite.app(of: $0) == nil
            },
            certified: snapshot.certifiedNames, hasOwnCertificate: snapshot.ownCertificates?.primary != nil,
            tunneled: node.records.names(for: VisitorNames.tunneledKey))
    }
}
