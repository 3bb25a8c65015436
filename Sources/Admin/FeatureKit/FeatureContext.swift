package import Logging

/// What the daemon offers a feature: a narrow interface for each topic. A job passes on only those that a part needs.
package struct FeatureContext: Sendable {
    package let node: any NodeAccess
    package let operations: any OperationClient
    package let sites: any SiteHosting
    package let publisher: any SitePublisher
    package let settings: any ClusterSettingsAccess
    package let homes: any HomeAccess
    package let events: any EventSink
    package let changes: any NodeChanges
    package let peers: any PeerAccess
    package let links: any HomeMessaging
    package let service: any ServiceAccess
    package let data: any DataFolder
    package let logger: Logger

    package init(
        node: any NodeAccess, operations: any OperationClient, sites: any SiteHosting, publisher: any SitePublisher,
        settings: any ClusterSettingsAccess, homes: any HomeAccess, events: any EventSink, changes: any NodeChanges,
        peers: any PeerAccess, links: any HomeMessaging, service: any ServiceAccess, data: any DataFolder,
        logger: Logger
    ) {
        (self.node, self.operations, self.sites) = (node, operations, sites)
        (self.publisher, self.settings) = (publisher, settings)
        (self.homes, self.events, self.logger) = (homes, events, logger)
        (self.changes, self.peers, self.links, self.service, self.data) = (changes, peers, links, service, data)
    }
}
