internal import Balancing
internal import FeatureKit
internal import NodeCore
internal import WebServer
internal import Wire

extension JobContext: ConnectorHosting {
    var demand: ConnectorLifecycle.Demand {
        let snapshot = daemonState.snapshot
        if snapshot.node?.isDraining == true { return .drain }
        return NodeEndpointProvider.health(snapshot, site.notServingReason).serving ? .run : .halt
    }

    var boundPorts: Set<UInt16> { drain.server?.boundConnectorPorts ?? [] }
    var hasProxyRequests: Bool { (drain.server?.traffic.proxyRequestsInFlight ?? 0) > 0 }

    func setConnectorHosts(_ addresses: Set<IPAddress>?) {
        guard addresses != daemonState.snapshot.trustedClients.connectorHosts else { return }
        daemonState.update { $0.trustedClients.connectorHosts = addresses }
    }

    func broadcast(_ message: ConnectorMessage) {
        mailbox.post(.updateNode { node, _ in node.reportConnectors(message) })
    }
}

extension DaemonState {
    /// The job that runs the tunnels' connectors.
    var connectors: (any ConnectorManager)? { snapshot.jobs.first((any ConnectorManager).self) }
}
