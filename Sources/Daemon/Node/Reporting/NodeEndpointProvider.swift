internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import NodeCore
internal import Outside
internal import Settings
internal import VRRP
internal import WebServer

/// Implements the web server's own endpoints, such as health, metrics, status and webhooks.
struct NodeEndpointProvider {
    let daemonState: DaemonState
    let site: ServedSite

    /// The closures that the web server calls.
    var handlers: NodeEndpoints {
        let (daemonState, site) = (daemonState, site)
        var endpoints = NodeEndpoints(
            nodeName: daemonState.snapshot.configuration.node.name,
            isTrustedClient: { daemonState.snapshot.trustedClients.contains($0) },
            isClockSet: { WallClock.isSynchronized },
            health: {
                // Connectors don't depend on this, because the copy may come through one.
                let copying = daemonState.homeLinks.awaitsFirstCopy.value ? "copying the linked homes' sites" : nil
                return Self.health(daemonState.snapshot, site.notServingReason ?? copying)
            },
            isLeader: { Self.hasAddressInState(.active, daemonState.snapshot) },
            isBackup: {
                !Self.hasAddressInState(.active, daemonState.snapshot)
                    && Self.hasAddressInState(.backup, daemonState.snapshot)
            },
            metrics: { Metrics.render(daemonState.snapshot, at: MonotonicClock.now()) },
            overview: { ClusterOverview(StatusBuilder.report(daemonState.snapshot, at: MonotonicClock.now())) },
            status: { Self.json(StatusBuilder.report(daemonState.snapshot, at: MonotonicClock.now())) })
        endpoints.isHeldByOtherNode = { ip in
            daemonState.snapshot.node?.floatingAddresses.contains {
                $0.address.ip == ip && $0.isHeld && $0.state != .active
            } ?? false
        }
        endpoints.dashboardPorts = {
            let ports = daemonState.snapshot.dashboard
            return (ports.http, ports.https)
        }
        endpoints.isCheckToken = { token, path in
            let keys = daemonState.snapshot.node?.keyRing.entries ?? []
            return keys.contains { $0.key.checkToken(for: path) == token }
        }
        endpoints.recordPublicClient = { daemonState.arrivals.record(isSecure: $0) }
        endpoints.decideWebhook = { [refuse = endpoints.decideWebhook] request in
            for job in daemonState.snapshot.jobs { if let decision = job.decide(request) { return decision } }
            return refuse(request)
        }
        endpoints.homeName = { daemonState.homeLinks.linked?.own.name }
        endpoints.caCertificate = { daemonState.snapshot.certificateProvider?.caCertificate }
        endpoints.acmeKeyAuthorization = {
            daemonState.snapshot.certificateProvider?.keyAuthorization(forToken: $0, host: $1)
        }
        return endpoints
    }

    private static func isFresh(_ snapshot: DaemonState.Snapshot) -> Bool {
        !snapshot.isNodeStale(at: MonotonicClock.now())
    }

    /// Encodes a report as JSON. Returns no bytes on failure, which no client mistakes for a report.
    static func json(_ report: StatusReport) -> [UInt8] { (try? JSONCoding.encode(report)) ?? [] }

    /// Returns whether a load balancer may send clients here. `withheldReason` is why the web server withholds the site
    /// right now; the node's published state lags slightly.
    static func health(_ snapshot: DaemonState.Snapshot, _ withheldReason: String?) -> (serving: Bool, reason: String) {
        guard let node = snapshot.node else { return (false, "starting") }
        guard isFresh(snapshot) else { return (false, "the daemon hangs") }
        if node.isDraining { return (false, "draining") }
        guard node.health.isServing else { return (false, node.health.reasons.map(\.text).joined(separator: "; ")) }
        if let reason = node.siteAccess.unavailableReason ?? withheldReason { return (false, reason) }
        return (true, "serving")
    }

    private static func hasAddressInState(_ state: RouterState, _ snapshot: DaemonState.Snapshot) -> Bool {
        isFresh(snapshot) && snapshot.node?.floatingAddresses.contains { $0.state == state } ?? false
    }
}
