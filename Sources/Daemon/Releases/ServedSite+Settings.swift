internal import FeatureKit
internal import Settings
internal import WebServer

extension ServedSite: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [
            SettingsSubscription(to: \.site) { self.options = SiteOptions($0) },
            SettingsSubscription(to: \.hosts) { hosts in
                self.configureHosts(hosts.map { ($0.host, $0.aliases, SiteOptions($0.site)) })
            },
        ]
    }
}

extension SiteOptions {
    /// Creates the options for a configured site.
    fileprivate init(_ site: Configuration.Site) {
        self.init(fallback: site.fallback.isEmpty ? nil : site.fallback, hasListings: site.hasListings)
    }
}
