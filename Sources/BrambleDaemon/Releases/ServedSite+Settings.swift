internal import Settings
internal import WebServer

extension ServedSite {
    /// Serves the main site and those of hosts as the settings say.
    func applySettings(_ configuration: Configuration) {
        options = SiteOptions(configuration.site)
        configureHosts(configuration.hosts.map { ($0.host, $0.aliases, SiteOptions($0.site)) })
    }
}

extension SiteOptions {
    /// What the settings say.
    fileprivate init(_ site: Configuration.Site) {
        self.init(fallback: site.fallback.isEmpty ? nil : site.fallback, hasListings: site.hasListings)
    }
}
