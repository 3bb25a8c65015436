internal import Balancing
internal import Exchange
internal import FeatureKit
internal import ReverseProxy
internal import WebServer
internal import Wire

/// Tells features how this node serves, and passes their switches to the node thread.
struct NodeService: ServiceAccess {
    let daemonState: DaemonState
    let mailbox: Mailbox

    var httpPort: UInt16 { daemonState.snapshot.httpPort }
    var hasCertificate: Bool { daemonState.snapshot.certificate != nil }
    var interfaceAddresses: [IPAddress] { daemonState.snapshot.interfaceAddresses }

    var hasOpenRequests: Bool {
        daemonState.snapshot.readTraffic?().requestsInFlight ?? 0 != 0
            || daemonState.exchange.value?.tunnelCount() ?? 0 != 0
    }

    func appHealth(on node: NodeID) -> [String: Bool] {
        let entries = daemonState.snapshot.apps.statuses.map { app in
            (app.route.name, app.upstreams.contains { $0.state.node == node && $0.state.problem == nil })
        }
        return Dictionary(entries) { first, _ in first }
    }

    func setDrained(_ isDrained: Bool) { mailbox.post(.setDrainedForUpdate(isDrained)) }

    func setUpdating(_ isUpdating: Bool) { mailbox.post(.setUpdating(isUpdating)) }
}
