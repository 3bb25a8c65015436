internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Runs the link check with a site's settings.
enum LinkWarnings {
    /// The warnings for the site of `host`, which is nil for the main site. A program has none.
    static func list(for site: Manifest, of host: HostName?, _ publisher: ClusterPublisher) -> [String] {
        guard host.flatMap(AppSite.app) == nil else { return [] }
        let configuration = publisher.daemonState.snapshot.configuration
        let section = configuration.hosts.first { $0.host == host }
        let options = host == nil ? configuration.site : section?.site
        var context = LinkCheck.Context()
        context.hasFallback = options?.fallback.isEmpty == false
        context.hasListings = options?.hasListings == true
        if let host {
            context.hosts = ([host] + (section?.aliases ?? [])).map(\.description)
        } else {
            let others = (publisher.daemonState.snapshot.node?.site.hosts ?? []).compactMap(\.site)
            let taken = (others + configuration.hosts.flatMap(\.aliases)).map(\.description)
            let appNames = configuration.apps.flatMap(\.hosts).map(\.description)
            context.hosts = (configuration.https.names + configuration.ingress.dnsNames).filter {
                !taken.contains($0) && !appNames.contains($0)
            }
        }
        for app in configuration.apps {
            // The main site is served at any other name, so each route may apply to it.
            let routes = app.routes.filter {
                context.hosts.contains($0.host.description) || host == nil && $0.path != "/"
            }
            context.appPaths += (routes.map(\.path) + [app.path]).filter { !$0.isEmpty }
        }
        return LinkCheck.warnings(for: site, in: publisher.releaseManager.store, context: context)
            .map(TerminalText.escape)
    }
}
