package import Logging

/// What the daemon offers a feature: a narrow interface for each topic. A job passes on only those that a part needs.
package protocol FeatureContext: Sendable {
    var node: any NodeAccess { get }
    var changes: any NodeChanges { get }
    var reports: any ReportAccess { get }
    var operations: any OperationClient { get }
    var sites: any SiteHosting { get }
    var releases: any ReleaseStorage { get }
    var publisher: any SitePublisher { get }
    var settings: any ClusterSettingsAccess { get }
    var homes: any HomeAccess { get }
    var links: any HomeMessaging { get }
    var linkHost: any LinkHosting { get }
    /// Only for features that list `InternetFeature` in their `dependencies`.
    var publicAddress: any PublicAddressAccess { get }
    var events: any EventSink { get }
    var telemetry: any TelemetryAccess { get }
    var peers: any PeerAccess { get }
    var service: any ServiceAccess { get }
    var connectors: any ConnectorHosting { get }
    var machine: any MachineAccess { get }
    var data: any DataFolder { get }
    var apps: any AppHosting { get }
    var restoring: any RestoreAccess { get }
    var logger: Logger { get }
    /// The jobs that exist so far. During `Feature.makeJobs`, these include the jobs of the feature's dependencies.
    var jobs: [any Job] { get }
}

extension [any Job] {
    /// Returns the first job of a type, or the first that conforms to a protocol.
    package func first<Match>(_ type: Match.Type) -> Match? {
        for case let job as Match in self { return job }
        return nil
    }
}
