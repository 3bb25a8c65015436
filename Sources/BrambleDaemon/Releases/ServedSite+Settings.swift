internal import Settings
internal import WebServer

extension ServedSite: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.self) { self.applySettings($0) }] }

    /// Applies the configured options to the main site and the virtual hosts.
    func applySettings(_ configuration: Configuration) {
        options = SiteOptions(configuration.site)
        configureHosts(configuration.hosts.map { ($0.host, $0.aliases, SiteOptions($0.site)) })
    }
}

extension SiteOptions {
    /// Creates the options for a configured site.
    fileprivate init(_ site: Configuration.Site) {
        self.init(fallback: site.fallback.isEmpty ? nil : site.fallback, hasListings: site.hasListings)
    }
}
