internal import Balancing
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import ReverseProxy
internal import Settings
internal import Wire

/// Owns the proxy's routing table, and connects it and the node thread to the `AppSupervisor`.
struct AppRouting: AppHosting {
    let registry: AppRegistry
    let startup: (node: NodeID, drainedApps: Set<String>)
    let mailbox: Mailbox
    private let daemonState: DaemonState
    private let updateQueue = AsyncStream.makeStream(of: AppUpdate.self)
    private let recheckQueue = AsyncStream.makeStream(of: String.self, bufferingPolicy: .bufferingNewest(16))

    init(node: NodeID, drainedApps: Set<String>, daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        let (failureLogger, rechecks) = (AppFailureLogger(logger), recheckQueue.continuation)
        registry = AppRegistry(localNode: node) {
            rechecks.yield($0)
        } onRequestFailure: {
            failureLogger.log($1, of: $0)
        }
        (startup, self.daemonState, self.mailbox) = ((node, drainedApps), daemonState, mailbox)
    }

    var leasedAddress: IPAddress? { daemonState.snapshot.leasedAddress }
    var shareAddress: IPAddress? { daemonState.snapshot.shareAddress }
    var updates: AsyncStream<AppUpdate> { updateQueue.stream }
    var rechecks: AsyncStream<String> { recheckQueue.stream }

    /// Queues an update for the supervisor.
    func post(_ update: AppUpdate) { updateQueue.continuation.yield(update) }

    func recheck(_ app: String) { recheckQueue.continuation.yield(app) }

    func report(health: [UpstreamReport]) {
        mailbox.post(.updateNode { $0.reportApps(health, at: $1) })
        // This wakes the dashboard's status stream.
        daemonState.updateCount.update { $0 &+= 1 }
    }

    func report(programs: [ProgramReport]) { mailbox.post(.updateNode { $0.reportPrograms(programs, at: $1) }) }

    func report(traffic: [UpstreamTraffic]) { mailbox.post(.updateNode { node, _ in node.reportTraffic(traffic) }) }

    func report(services: [Configuration.Service], localPorts: [UInt16]) {
        mailbox.post(.services(services, localPorts: localPorts))
    }

    func setDraining(_ isDraining: Bool, app: String, on node: NodeID) async -> Node.DrainDelivery? {
        let (results, continuation) = AsyncStream.makeStream(of: Node.DrainDelivery.self)
        mailbox.post(
            .command {
                let (delivery, actions) = $0.driver.node.setAppDraining(isDraining, of: app, on: node, at: $0.now)
                $0.driver.perform(actions)
                continuation.yield(delivery)
            })
        return await results.first { _ in true }
    }

}

extension AppRouting: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        // The cluster's host names come from several sections.
        [SettingsSubscription(to: \.self) { daemonState.snapshot.appSupervisor?.apply($0) }]
    }

}

extension DaemonState.Snapshot {
    /// Nil until the jobs exist.
    var appSupervisor: (any AppSupervisor)? { jobs.first((any AppSupervisor).self) }
}
