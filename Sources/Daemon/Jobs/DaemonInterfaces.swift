internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import Logging
internal import Wire

/// Gives the features the daemon's parts behind their interfaces.
struct DaemonInterfaces: FeatureContext {
    let parts: JobContext

    var node: any NodeAccess { parts.records }
    var changes: any NodeChanges { parts.records }
    var reports: any ReportAccess { parts.daemonState }
    var operations: any OperationClient { parts.daemonState.control }
    var sites: any SiteHosting { parts }
    var releases: any ReleaseStorage { parts.releaseManager }
    var publisher: any SitePublisher { parts }
    var settings: any ClusterSettingsAccess { parts.settings }
    var homes: any HomeAccess { parts.daemonState.homeLinks }
    var links: any HomeMessaging { parts.daemonState.homeLinks }
    var linkHost: any LinkHosting { parts }
    var publicAddress: any PublicAddressAccess { parts.daemonState.publicAddress }
    var events: any EventSink { parts.daemonState.events }
    var telemetry: any TelemetryAccess { parts }
    var peers: any PeerAccess { parts.daemonState.nodeRPC }
    var service: any ServiceAccess {
        NodeService(daemonState: parts.daemonState, mailbox: parts.mailbox, apps: parts.apps)
    }
    var machine: any MachineAccess { parts }
    var connectors: any ConnectorHosting { parts }
    var data: any DataFolder { parts }
    var apps: any AppHosting { parts.apps }
    var restoring: any RestoreAccess { parts }
    var logger: Logger { parts.logger }
    var jobs: [any Job] { parts.daemonState.snapshot.jobs }
}

extension DaemonState {
    var publicAddress: any PublicAddressAccess {
        guard let job = snapshot.jobs.first((any PublicAddressAccess).self) else {
            preconditionFailure("the public address is used before its feature has made its jobs")
        }
        return job
    }
}

extension DaemonState: ReportAccess {
    func status(at now: Instant) -> StatusReport { StatusBuilder.report(snapshot, at: now) }

    func conditions(at now: Instant) -> ConditionList? {
        let snapshot = snapshot
        return snapshot.node.map { ConditionCollector(snapshot, $0, at: now).list }
    }
}
