public import Balancing
public import Exchange
internal import NIOCore
internal import Synchronization
public import Wire

/// The apps behind the web server, and how it stands with their copies. It may change at any time, and belongs to no thread.
public final class AppRegistry: Sendable {
    private struct Contents {
        var routes: [AppRoute] = []
        var balancers: [String: LoadBalancer] = [:]
        var addresses: [NodeID: Wire.SocketAddress] = [:]
        /// Nodes that had copies and can't be reached any more, and since when.
        var lostNodes: [NodeID: Instant] = [:]
        /// What stays of an app and of its copies when something changes.
        var states: [String: SharedAppState] = [:]
        /// Those whose program on this node is about to be another one.
        var updatingApps: Set<String> = []
        var upstreams: [String: [Upstream]] = [:]
    }

    private let localNode: NodeID
    private let contents = Mutex(Contents())
    /// What event loops read. It is made anew with each change, and held by nobody for long.
    private let currentTable = Mutex(AppRoutingTable())
    private let lockedExchange = Mutex<Exchange?>(nil)
    /// The web servers to which rules of sites lead.
    private let externalApps = Mutex<[WebOrigin: ProxiedApp]>([:])
    /// Is told when a copy on this node has failed, so that it is looked at again soon.
    private let onLocalUpstreamFailure: @Sendable (String) -> Void
    /// Is told of each request that got no answer, or only a part of one. It is called on event loops.
    private let onRequestFailure: @Sendable (AppRoute, ProxyFailure) -> Void

    /// An app that has answered no check for this long hangs.
    private static let hangTimeout = Duration.seconds(10)
    /// How long a node may be out of reach, as in a poor wireless network, until what it was sending is given up.
    private static let lostNodeGracePeriod = Duration.seconds(3)
    /// So many are remembered.
    private static let maxExternalApps = 256

    /// No apps yet. `own` is this node.
    public init(
        localNode: NodeID = NodeID(high: 0, low: 0),
        onLocalUpstreamFailure: @escaping @Sendable (String) -> Void = { _ in },
        onRequestFailure: @escaping @Sendable (AppRoute, ProxyFailure) -> Void = { _, _ in }
    ) {
        (self.localNode, self.onLocalUpstreamFailure, self.onRequestFailure) = (
            localNode, onLocalUpstreamFailure, onRequestFailure
        )
    }

    /// By which copies on other nodes are reached; without it, they aren't.
    public var exchange: Exchange? {
        get { lockedExchange.withLock { $0 } }
        set { lockedExchange.withLock { $0 = newValue } }
    }

    /// The port of an app on this node; nil if there is none with that name.
    public func port(of app: String) -> UInt16? { table.app(named: app)?.route.port }

    /// There are these apps from now on, and no others. What is known of their copies stays.
    public func setRoutes(_ routes: [AppRoute]) {
        update { contents in
            contents.routes = routes
            contents.balancers = contents.balancers.filter { name, _ in routes.contains { $0.name == name } }
            for route in routes {
                var balancer =
                    contents.balancers[route.name] ?? LoadBalancer(localNode: localNode, policy: route.policy)
                (balancer.policy, balancer.maxInFlight) = (route.policy, route.maxInFlight)
                contents.balancers[route.name] = balancer
            }
        }
    }

    /// Somebody has looked at this node's copy of an app, from `began` until now.
    public func recordHealthCheck(_ report: UpstreamReport, since start: Instant, at now: Instant) {
        update { $0.balancers[report.app]?.record(report, of: localNode, at: now) }
        guard let meter = localMeter(of: report.app) else { return }
        meter.add(.checks)
        meter.add(.checkTime, TimeAmount(start.duration(to: now)))
        if report.problem != nil { meter.add(.failedChecks) }
    }

    private func localMeter(of app: String) -> UpstreamMeter? {
        table.app(named: app)?.upstreams.first { $0.node == localNode }?.meter
    }

    /// Another node has these copies, and no others. Its exchange listens at `address`.
    public func recordReports(
        _ reports: [UpstreamReport], of node: NodeID, at address: Wire.SocketAddress, _ now: Instant
    ) {
        update { contents in
            (contents.addresses[node], contents.lostNodes[node]) = (address, nil)
            for name in contents.balancers.keys where !reports.contains(where: { $0.app == name }) {
                contents.balancers[name]?.remove(node)
            }
            for report in reports { contents.balancers[report.app]?.record(report, of: node, at: now) }
        }
    }

    /// Another node can't be reached any more.
    public func markUnreachable(_ node: NodeID) {
        update { contents in
            if contents.addresses.removeValue(forKey: node) != nil { contents.lostNodes[node] = Instant(.now()) }
            for name in contents.balancers.keys { contents.balancers[name]?.markUnreachable(node, at: Instant(.now())) }
        }
    }

    /// This node's copy of an app gets another program, or has got it. Requests that nobody else can answer wait meanwhile.
    public func setUpdating(_ app: String, _ isUpdating: Bool) {
        update { contents in
            if isUpdating { contents.updatingApps.insert(app) } else { contents.updatingApps.remove(app) }
        }
    }

    /// How many requests this node's copy of an app is answering for this node's visitors.
    public func inFlightCount(of app: String) -> Int { localMeter(of: app)?.inFlight ?? 0 }

    /// How many connections other nodes have to this node's copy of an app, or to any.
    public func inboundTunnelCount(of app: String? = nil) -> Int { exchange?.tunnelCount(to: app) ?? 0 }

    // MARK: For event loops

    /// The apps as of now.
    var table: AppRoutingTable { currentTable.withLock { $0 } }

    /// A web server outside the cluster, as if it were the backup of an app that runs nowhere.
    func externalApp(_ origin: WebOrigin) -> ProxiedApp {
        externalApps.withLock { externalApps in
            if let known = externalApps[origin] { return known }
            if externalApps.count >= Self.maxExternalApps { externalApps = [:] }
            let upstream = Upstream(
                node: nil, address: .external(ExternalHost(origin: origin, isOwnerConfigured: false)))
            var route = AppRoute(name: "\(origin)", port: 0)
            // It may be far away.
            route.connectTimeout = .seconds(5)
            let app = ProxiedApp(
                route, LoadBalancer(localNode: localNode, policy: .nearest), [], backups: [upstream],
                SharedAppState())
            externalApps[origin] = app
            return app
        }
    }

    /// Whether a copy that had been chosen doesn't answer any more, and another one does.
    func shouldFailOver(_ upstream: Upstream, of name: String, excluding tried: [ObjectIdentifier]) -> Bool {
        guard let node = upstream.node, let app = table.app(named: name) else { return false }
        // One that is shutting down may finish what it has begun, and so may one that does one thing
        // at a time: its check has to wait, too.
        if let known = app.balancer[node] {
            let isHung = known.problem == .timedOut && known.since.advanced(by: Self.hangTimeout) <= Instant(.now())
            guard known.isHostUnreachable || isHung else { return false }
        }
        return app.hasAlternative(to: upstream, excluding: tried)
    }

    /// Whether the node of a copy has been away for so long that what it had begun won't go on.
    func isNodeLost(_ upstream: Upstream) -> Bool {
        guard let node = upstream.node, let since = table.lostNodes[node] else { return false }
        return since.advanced(by: Self.lostNodeGracePeriod) <= Instant(.now())
    }

    func reportFailure(_ failure: ProxyFailure, of app: AppRoute) { onRequestFailure(app, failure) }

    /// A copy could not be reached, or broke off.
    func markFailed(_ upstream: Upstream, of app: String, _ problem: UpstreamProblem, isHostUnreachable: Bool = false) {
        guard let node = upstream.node else { return }
        update {
            $0.balancers[app]?.markFailed(node, problem, isHostUnreachable: isHostUnreachable, at: Instant(.now()))
        }
        if node == localNode { onLocalUpstreamFailure(app) }
    }

    // MARK: The table

    private func update(_ body: (inout Contents) -> Void) {
        let table = contents.withLock { contents in
            body(&contents)
            let table = makeTable(&contents)
            // In here, so that no older one comes later.
            currentTable.withLock { $0 = table }
            return table
        }
        for app in table.apps { app.state.queue.wakeAll() }
    }

    private func makeTable(_ contents: inout Contents) -> AppRoutingTable {
        let (states, previousUpstreams) = (contents.states, contents.upstreams)
        (contents.states, contents.upstreams) = ([:], [:])
        let apps = contents.routes.map { route in
            let balancer = contents.balancers[route.name] ?? LoadBalancer(localNode: localNode, policy: route.policy)
            let previous = previousUpstreams[route.name] ?? []
            let upstreams = balancer.upstreams.map { entry in
                // A copy elsewhere and the address of its node are noted together.
                let address = contents.addresses[entry.node] ?? Wire.SocketAddress(ip: .v4(0), port: 0)
                let isLocal = entry.node == localNode
                return findOrMakeUpstream(
                    isLocal ? .local(port: route.port) : .peer(address, app: route.name), of: entry.node, previous)
            }
            let backups = route.backups.map {
                findOrMakeUpstream(.external(ExternalHost(origin: $0, isOwnerConfigured: true)), of: nil, previous)
            }
            let state = states[route.name] ?? SharedAppState()
            (contents.states[route.name], contents.upstreams[route.name]) = (state, upstreams + backups)
            return ProxiedApp(
                route, balancer, upstreams, backups: backups, state,
                isUpdating: contents.updatingApps.contains(route.name))
        }
        return AppRoutingTable(apps, lostNodes: contents.lostNodes)
    }

    /// The same copy as before if its place is the same. What was counted stays with its node.
    private func findOrMakeUpstream(_ address: UpstreamAddress, of node: NodeID?, _ previous: [Upstream]) -> Upstream {
        if let same = previous.first(where: { $0.node == node && $0.address == address }) { return same }
        let meter = node == nil ? nil : previous.first { $0.node == node }?.meter
        return Upstream(node: node, address: address, meter: meter ?? UpstreamMeter())
    }
}
