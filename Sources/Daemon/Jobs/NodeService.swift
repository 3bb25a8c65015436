internal import Alerting
internal import Balancing
internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import ReverseProxy
internal import Settings
internal import WebServer
internal import Wire

/// Tells features how this node serves, and passes their switches to the node thread.
struct NodeService: ServiceAccess {
    let daemonState: DaemonState
    let mailbox: Mailbox
    let apps: AppRouting

    var httpPort: UInt16 { daemonState.snapshot.httpPort }
    var certificateStore: ServerCertificateStore { daemonState.certificateStore }
    var ownCertificates: OwnCertificates? { daemonState.snapshot.ownCertificates }
    var hasCertificate: Bool { daemonState.hasCertificate }
    var arrivals: PublicArrivals { daemonState.arrivals }
    var interfaceAddresses: [IPAddress] { daemonState.snapshot.interfaceAddresses }

    var servesHTTPS: Bool {
        let snapshot = daemonState.snapshot
        return snapshot.configuration.https.isEnabled && daemonState.hasCertificate && snapshot.httpsProblem == nil
    }

    var hasOpenRequests: Bool {
        daemonState.snapshot.readTraffic?().requestsInFlight ?? 0 != 0
            || daemonState.exchange.value?.tunnelCount() ?? 0 != 0 || daemonState.snapshot.hasMovableRole
    }

    func isOnLink(_ ip: IPAddress) -> Bool { daemonState.snapshot.trustedClients.networks.contains { $0.contains(ip) } }

    func unavailableApps(at now: Instant) -> [String] {
        let snapshot = daemonState.snapshot
        guard let supervisor = snapshot.appSupervisor, let node = snapshot.view.node else { return [] }
        let failed = supervisor.conditions(snapshot.view, at: now).filter { [.appDown, .appMissing].contains($0.code) }
        // An app that waits for its first image or for its folder has neither condition.
        let waiting = supervisor.statuses(of: node, at: now).filter { Set($0.upstreams.map(\.state)) == [.down] }
        return failed.map(\.subject) + waiting.map(\.name)
    }

    func appHealth(on node: NodeID) -> [String: Bool] {
        let entries = apps.registry.statuses.map { app in
            (app.route.name, app.upstreams.contains { $0.state.node == node && $0.state.problem == nil })
        }
        return Dictionary(entries) { first, _ in first }
    }

    func handOver(_ ip: IPAddress, to node: NodeID) { mailbox.post(.updateNode { $0.resign(ip, to: node, at: $1) }) }

    func reportFault(_ message: String, to logger: Logger) { daemonState.reportFault(message, to: logger) }

    func clearFault(startingWith prefix: String) { daemonState.clearFault(startingWith: prefix) }

    func setMovableRole(_ hasRole: Bool) {
        if daemonState.snapshot.hasMovableRole != hasRole { daemonState.update { $0.hasMovableRole = hasRole } }
    }

    func setDrained(_ isDrained: Bool) { mailbox.post(.setDrainedForUpdate(isDrained)) }

    func setUpdating(_ isUpdating: Bool) { mailbox.post(.updateNode { $0.setUpdating(isUpdating, at: $1) }) }
}
