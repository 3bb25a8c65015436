internal import Alerting
internal import Balancing
internal import ClusterState
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Runs the connector of each tunnel while this node can serve, and exchanges their state with the other nodes.
///
/// Without tunnels, it sleeps until the settings change.
final class TunnelJob: Job, ConnectorManager {
    private struct State {
        /// The release of each tunnel's program that this node has.
        var releases: [String: ReleaseID] = [:]
        var peers = ExpiringStates<NodeID, (node: NodeID, reports: [ConnectorReport])>(lifetime: .seconds(4))
        /// Kept longer, because a connector may still run when its node's messages no longer arrive.
        var peerAddresses = ExpiringStates<NodeID, [IPAddress]>(lifetime: .seconds(3600))
        /// The connectors of all nodes, as of the last check.
        var reports: [NodeID: [ConnectorReport]] = [:]
        var runningCount = 0
        var isStopping = false
    }

    private let context: any FeatureContext
    private let state = Mutex(State())
    private let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    /// Whether connectors may be running.
    private let isActive = LatestValue(false)

    /// The interval at which connectors are checked and their leases renewed.
    private static let interval = Duration.milliseconds(200)
    /// The time between two unchanged reports to the other nodes.
    private static let resendInterval = Duration.seconds(1)

    init(_ context: any FeatureContext) { self.context = context }

    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.tunnels) { if !$0.isEmpty { self.changes.continuation.yield() } }]
    }

    /// The node must still answer the connectors' last requests.
    var stopStage: StopStage { .first }

    var routes: [Route] { TunnelRoutes(node: context.node).all }

    var runningCount: Int { state.withLock { $0.runningCount } }

    func fetchHostNames() async -> [HostName]? { await TunnelNames.fetch(context.node.view.configuration) }

    func setPrograms(_ hosts: [HostedSite]) {
        var releases: [String: ReleaseID] = [:]
        for host in hosts {
            if let tunnel = AppSite.tunnel(of: host.host) { releases[tunnel] = host.release?.edition.release }
        }
        state.withLock { [releases] in $0.releases = releases }
    }

    func receive(_ message: ConnectorMessage, of node: NodeID, at now: Instant) {
        state.withLock {
            $0.peers.update((node, message.reports), for: node, at: now)
            $0.peerAddresses.update(message.addresses, for: node, at: now)
        }
    }

    func run() async {
        let dataDirectory = context.node.view.configuration.node.dataDirectory
        // Tunnels may have been removed while the daemon didn't run.
        var installed = ProgramDirectory.installedApps(of: .tunnels, in: dataDirectory)
        changes.continuation.yield()
        for await _ in changes.stream {
            isActive.publish(true)
            if !state.withLock({ $0.isStopping }) { await runConnectors(installed: installed, in: dataDirectory) }
            isActive.publish(false)
            installed = []
        }
    }

    /// Returns when all connectors have stopped.
    func stop() async {
        state.withLock { $0.isStopping = true }
        for await isActive in isActive.values() where !isActive { return }
    }

    func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]] {
        [.tunnel: configuration.tunnels.map(\.name)]
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) { report[.tunnels] = status(view) }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        (status(view) ?? []).flatMap(TunnelStatusBuilder.conditions)
    }

    private func status(_ view: NodeView) -> [TunnelStatus]? {
        TunnelStatusBuilder.status(view, reports: state.withLock { $0.reports })
    }

    /// Returns when no tunnel is left, or the daemon stops.
    private func runConnectors(installed: [String], in dataDirectory: String) async {
        var runners: [String: ConnectorRunner] = [:]
        var names = installed
        var sent: (message: ConnectorMessage, at: Instant) = (ConnectorMessage(), .zero)
        var stopDeadline: Instant?
        while !Task.isCancelled {
            let (view, now) = (context.node.view, MonotonicClock.now())
            let (configuration, addresses) = (view.configuration, sourceAddresses)
            for name in names + configuration.tunnels.map(\.name) where runners[name] == nil {
                let directory = ProgramDirectory(name, of: .tunnels, in: dataDirectory, store: context.sites.store)
                runners[name] = ConnectorRunner(directory, nodeName: configuration.node.name, logger: context.logger)
            }
            names = []
            if runners.isEmpty { break }
            // Before any connector starts.
            context.connectors.setConnectorHosts(Set(addresses + view.nodeAddresses + peerAddresses(at: now)))
            if state.withLock({ $0.isStopping }), stopDeadline == nil {
                let limit = ConnectorLifecycle.maxStopDuration(drainTimeout: configuration.http.drainTimeout)
                stopDeadline = now.advanced(by: limit + .seconds(1))
            }
            let reports = advance(runners, view, isStopping: stopDeadline != nil, at: now)
            runners = runners.filter { !$0.value.isRemoved }
            let message = ConnectorMessage(reports: reports, addresses: addresses)
            if message != sent.message || sent.at.duration(to: now) >= Self.resendInterval {
                sent = (message, now)
                context.connectors.broadcast(message)
            }
            if let stopDeadline, stopDeadline <= now || !runners.values.contains(where: \.isRunning) { return }
            try? await Task.sleep(for: Self.interval)
        }
        guard runners.isEmpty else { return }
        context.connectors.setConnectorHosts(nil)
        state.withLock { ($0.reports, $0.runningCount) = ([:], 0) }
    }

    /// Advances each connector, publishes the state of all nodes, and returns this node's.
    private func advance(
        _ runners: [String: ConnectorRunner], _ view: NodeView, isStopping: Bool, at now: Instant
    ) -> [ConnectorReport] {
        let (releases, peers) = state.withLock { state in
            state.peers.removeExpired(at: now)
            return (state.releases, state.peers.all.map(\.value))
        }
        let (ports, node) = (context.connectors.boundPorts, view.node?.session.node)
        var inputs = ConnectorLifecycle.Inputs()
        inputs.demand = context.connectors.demand
        if isStopping, inputs.demand == .run { inputs.demand = .drain }
        inputs.isBusy = context.connectors.hasProxyRequests
        inputs.drainTimeout = view.configuration.http.drainTimeout
        var reports: [ConnectorReport] = []
        for (name, runner) in runners.sorted(by: { $0.key < $1.key }) {
            let tunnel = view.configuration.tunnels.first { $0.name == name }
            inputs.isPeerAhead = peers.contains { peer in
                peer.reports.contains { $0.tunnel == name && $0.blocksRestart(of: node ?? peer.node, from: peer.node) }
            }
            let isListening = tunnel.map { ports.contains($0.port) } ?? false
            let report = runner.advance(tunnel, release: releases[name], isListening: isListening, inputs, at: now)
            if tunnel != nil { reports.append(report) }
        }
        let runningCount = runners.values.count(where: \.isRunning)
        state.withLock { [reports] state in
            (state.reports, state.runningCount) = ([:], runningCount)
            for peer in peers { state.reports[peer.node] = peer.reports }
            if let node { state.reports[node] = reports }
        }
        return reports
    }

    private func peerAddresses(at now: Instant) -> [IPAddress] {
        state.withLock { state in
            state.peerAddresses.removeExpired(at: now)
            return state.peerAddresses.all.flatMap(\.value)
        }
    }

    /// This node's addresses. Link-local ones come last, because each container on a machine adds one.
    private var sourceAddresses: [IPAddress] {
        let addresses = context.service.interfaceAddresses
        return addresses.filter { !$0.isLinkLocal } + addresses.filter(\.isLinkLocal)
    }
}

extension NodeView {
    /// The members' and the floating addresses, which this node knows without a `ConnectorMessage`.
    fileprivate var nodeAddresses: [IPAddress] {
        guard let node else { return [] }
        let members = node.members.filter { $0.state.isPresent }.compactMap(\.address?.ip)
        return members + node.floatingAddresses.map(\.address.ip)
    }
}
