internal import Balancing
internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Runs the connector of each tunnel while this node can serve, and exchanges their state with the other nodes.
///
/// Without tunnels, it sleeps until the settings change.
final class TunnelService: Service {
    private struct State {
        /// The release of each tunnel's program that this node has.
        var releases: [String: ReleaseID] = [:]
        var peers = ExpiringStates<NodeID, (node: NodeID, reports: [ConnectorReport])>(lifetime: .seconds(4))
        /// Kept longer, because a connector may still run when its node's messages no longer arrive.
        var peerAddresses = ExpiringStates<NodeID, [IPAddress]>(lifetime: .seconds(3600))
    }

    private let store: ObjectStore
    private let site: ServedSite
    private let drain: DrainSwitch
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger
    private let state = Mutex(State())
    private let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// The interval at which connectors are checked and their leases renewed.
    private static let interval = Duration.milliseconds(200)
    /// The time between two unchanged reports to the other nodes.
    private static let resendInterval = Duration.seconds(1)

    init(
        store: ObjectStore, site: ServedSite, drain: DrainSwitch, daemonState: DaemonState, mailbox: Mailbox,
        logger: Logger
    ) {
        (self.store, self.site, self.drain) = (store, site, drain)
        (self.daemonState, self.mailbox, self.logger) = (daemonState, mailbox, logger)
    }

    /// Takes the tunnels' programs from the list of all hosted sites.
    func setPrograms(_ hosts: [HostedSite]) {
        var releases: [String: ReleaseID] = [:]
        for host in hosts {
            if let tunnel = AppSite.tunnel(of: host.host) { releases[tunnel] = host.release?.edition.release }
        }
        state.withLock { [releases] in $0.releases = releases }
    }

    /// Records the connectors of another node.
    func receive(_ message: ConnectorMessage, of node: NodeID, at now: Instant) {
        state.withLock {
            $0.peers.update((node, message.reports), for: node, at: now)
            $0.peerAddresses.update(message.addresses, for: node, at: now)
        }
    }

    /// On a graceful shutdown, returns when all connectors have stopped.
    func run() async {
        let dataDirectory = daemonState.snapshot.configuration.node.dataDirectory
        // Tunnels may have been removed while the daemon didn't run.
        var installed = ProgramDirectory.installedApps(of: .tunnels, in: dataDirectory)
        changes.continuation.yield()
        for await _ in changes.stream.cancelOnGracefulShutdown() {
            await runConnectors(installed: installed, in: dataDirectory)
            installed = []
        }
    }

    /// Returns when no tunnel is left, or the daemon stops.
    private func runConnectors(installed: [String], in dataDirectory: String) async {
        var runners: [String: ConnectorRunner] = [:]
        var names = installed
        var sent: (message: ConnectorMessage, at: Instant) = (ConnectorMessage(), .zero)
        var stopDeadline: Instant?
        while !Task.isCancelled {
            let (snapshot, now) = (daemonState.snapshot, MonotonicClock.now())
            let configuration = snapshot.configuration
            for name in names + configuration.tunnels.map(\.name) where runners[name] == nil {
                let directory = ProgramDirectory(name, of: .tunnels, in: dataDirectory, store: store)
                runners[name] = ConnectorRunner(directory, nodeName: configuration.node.name, logger: logger)
            }
            names = []
            if runners.isEmpty { break }
            // Before any connector starts.
            let hosts = snapshot.nodeAddresses.union(peerAddresses(at: now))
            if hosts != snapshot.trustedClients.connectorHosts { setConnectorHosts(hosts) }
            if Task.isShuttingDownGracefully, stopDeadline == nil {
                let limit = ConnectorLifecycle.maxStopDuration(drainTimeout: configuration.http.drainTimeout)
                stopDeadline = now.advanced(by: limit + .seconds(1))
            }
            let reports = advance(runners, snapshot, isStopping: stopDeadline != nil, at: now)
            runners = runners.filter { !$0.value.isRemoved }
            let message = ConnectorMessage(reports: reports, addresses: snapshot.sourceAddresses)
            if message != sent.message || sent.at.duration(to: now) >= Self.resendInterval {
                sent = (message, now)
                mailbox.post(.connectors(message))
            }
            if let stopDeadline, stopDeadline <= now || !runners.values.contains(where: \.isRunning) { return }
            try? await Task.sleep(for: Self.interval)
        }
        guard runners.isEmpty else { return }
        setConnectorHosts(nil)
        daemonState.update { $0.connectors = ConnectorsSnapshot() }
    }

    /// Advances each connector, publishes the state of all nodes, and returns this node's.
    private func advance(
        _ runners: [String: ConnectorRunner], _ snapshot: DaemonState.Snapshot, isStopping: Bool, at now: Instant
    ) -> [ConnectorReport] {
        let (releases, peers) = state.withLock { state in
            state.peers.removeExpired(at: now)
            return (state.releases, state.peers.all.map(\.value))
        }
        let (server, node) = (drain.server, snapshot.node?.session.node)
        var inputs = ConnectorLifecycle.Inputs()
        inputs.demand = demand(snapshot, isStopping: isStopping)
        inputs.isBusy = (server?.traffic.proxyRequestsInFlight ?? 0) > 0
        inputs.drainTimeout = snapshot.configuration.http.drainTimeout
        var reports: [ConnectorReport] = []
        for (name, runner) in runners.sorted(by: { $0.key < $1.key }) {
            let tunnel = snapshot.configuration.tunnels.first { $0.name == name }
            inputs.isPeerAhead = peers.contains { peer in
                peer.reports.contains { $0.tunnel == name && $0.blocksRestart(of: node ?? peer.node, from: peer.node) }
            }
            let isListening = tunnel.map { server?.boundConnectorPorts.contains($0.port) == true } ?? false
            let report = runner.advance(tunnel, release: releases[name], isListening: isListening, inputs, at: now)
            if tunnel != nil { reports.append(report) }
        }
        var connectors = ConnectorsSnapshot(runningCount: runners.values.count(where: \.isRunning))
        for peer in peers { connectors.reports[peer.node] = peer.reports }
        if let node { connectors.reports[node] = reports }
        if connectors != snapshot.connectors { daemonState.update { $0.connectors = connectors } }
        return reports
    }

    private func demand(_ snapshot: DaemonState.Snapshot, isStopping: Bool) -> ConnectorLifecycle.Demand {
        if snapshot.node?.isDraining == true { return .drain }
        guard NodeEndpointProvider.health(snapshot, site.notServingReason).serving else { return .halt }
        return isStopping ? .drain : .run
    }

    private func peerAddresses(at now: Instant) -> [IPAddress] {
        state.withLock { state in
            state.peerAddresses.removeExpired(at: now)
            return state.peerAddresses.all.flatMap(\.value)
        }
    }

    private func setConnectorHosts(_ addresses: Set<IPAddress>?) {
        daemonState.update { $0.trustedClients.connectorHosts = addresses }
    }
}

extension TunnelService: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.tunnels) { if !$0.isEmpty { self.changes.continuation.yield() } }]
    }
}

extension DaemonState.Snapshot {
    /// This node's addresses. Link-local ones come last, because each container on a machine adds one.
    fileprivate var sourceAddresses: [IPAddress] {
        interfaceAddresses.filter { !$0.isLinkLocal } + interfaceAddresses.filter(\.isLinkLocal)
    }

    /// The nodes' addresses that this node knows without a `ConnectorMessage`.
    fileprivate var nodeAddresses: Set<IPAddress> {
        guard let node else { return Set(interfaceAddresses) }
        let members = node.members.filter { $0.state.isPresent }.compactMap(\.address?.ip)
        return Set(interfaceAddresses + members + node.floatingAddresses.map(\.address.ip))
    }
}
