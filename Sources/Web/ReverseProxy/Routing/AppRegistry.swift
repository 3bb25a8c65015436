public import Balancing
public import Exchange
internal import NIOCore
public import Synchronization
public import Wire

/// The apps (the HTTP services behind the reverse proxy) and the health of their upstreams. Safe to use from any
/// thread.
public final class AppRegistry: Sendable {
    private struct Contents {
        var routes: [AppRoute] = []
        var balancers: [String: LoadBalancer] = [:]
        var addresses: [NodeID: Wire.SocketAddress] = [:]
        /// The unreachable nodes that had reported upstreams, and when each was lost.
        var lostNodes: [NodeID: Instant] = [:]
        /// The per-app state that is carried over when the routing table is rebuilt.
        var states: [String: SharedAppState] = [:]
        /// The apps whose instance on this node is being replaced by another release.
        var updatingApps: Set<String> = []
        var upstreams: [String: [Upstream]] = [:]
        var homeName: String?
        var awaitsReports = false
    }

    /// The peers that answer for sites that this node can't serve.
    public let siteRelay = SiteRelay()
    private let localNode: NodeID
    private let contents = Mutex(Contents())
    /// The routing table that event loops read. Every change rebuilds it, and its lock is only held briefly.
    @usableFromInline let currentTable = Mutex(AppRoutingTable())
    private let lockedExchange = Mutex<Exchange?>(nil)
    /// The external servers that site rules proxy to.
    private let externalApps = Mutex<[WebOrigin: ProxiedApp]>([:])
    private let homeLink = Mutex<(route: HomeLinkRoute, app: ProxiedApp)?>(nil)
    /// Called with the app's name when its local upstream has failed, to trigger an early health check.
    private let onLocalUpstreamFailure: @Sendable (String) -> Void
    /// Called on an event loop for each request whose response is missing or truncated.
    private let onRequestFailure: @Sendable (AppRoute, ProxyFailure) -> Void

    /// An upstream whose health checks have timed out for this long counts as hung.
    private static let hangTimeout = Duration.seconds(10)
    /// How long a node may be unreachable, as on poor Wi-Fi, before its in-flight responses are abandoned.
    private static let lostNodeGracePeriod = Duration.seconds(3)
    /// The capacity of `externalApps`, which is cleared when full.
    private static let maxExternalApps = 256

    /// Creates an empty registry for the node `localNode`.
    public init(
        localNode: NodeID = NodeID(high: 0, low: 0),
        onLocalUpstreamFailure: @escaping @Sendable (String) -> Void = { _ in },
        onRequestFailure: @escaping @Sendable (AppRoute, ProxyFailure) -> Void = { _, _ in }
    ) {
        (self.localNode, self.onLocalUpstreamFailure, self.onRequestFailure) = (
            localNode, onLocalUpstreamFailure, onRequestFailure
        )
    }

    /// Provides the tunnels to upstreams on other nodes. While it is nil, those are unreachable.
    public var exchange: Exchange? {
        get { lockedExchange.withLock { $0 } }
        set { lockedExchange.withLock { $0 = newValue } }
    }

    /// The port of an app on this node; nil if no app has that name.
    public func port(of app: String) -> UInt16? {
        app == HomeLinkRoute.name ? homeLink.withLock { $0?.route.localPort } : table.app(named: app)?.route.port
    }

    /// Sets where links from other homes go; nil if none are expected.
    public func setHomeLink(_ route: HomeLinkRoute?) {
        homeLink.withLock { $0 = route.map { ($0, $0.makeApp(localNode: localNode)) } }
    }

    /// Replaces the set of apps. Apps that remain keep the health of their upstreams.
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

    /// Sets the name of this home. A backup with that name is ignored here, and lets linked homes use the app.
    public func setHomeName(_ name: String?) { update { $0.homeName = name } }

    /// Whether this home has a name, which the web server then sends in `X-Served-From`.
    var hasHomeName: Bool { contents.withLock { $0.homeName != nil } }

    /// Whether the app is a backup for linked homes, and has a healthy upstream.
    public func canServeOtherHomes(_ name: String) -> Bool {
        table.app(named: name)?.route.servesOtherHomes == true && canServe(name)
    }

    /// Records a health check of a local upstream that ran from `start` until `now`.
    public func recordHealthCheck(_ report: UpstreamReport, since start: Instant, at now: Instant) {
        update { $0.balancers[report.app]?.record(report, of: localNode, at: now) }
        guard report.problem != .standby, let meter = localMeter(of: report.app) else { return }
        meter.add(.checks)
        meter.add(.checkTime, TimeAmount(start.duration(to: now)))
        if report.problem != nil { meter.add(.failedChecks) }
    }

    private func localMeter(of app: String) -> UpstreamMeter? {
        table.app(named: app)?.upstreams.first { $0.node == localNode }?.meter
    }

    /// Replaces the upstreams of another node with those in `reports`. Its `Exchange` listens at `address`.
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

    /// Sets whether the other nodes have yet to report their upstreams. Meanwhile, requests with no upstream are queued.
    public func setAwaitingReports(_ isAwaiting: Bool) { update { $0.awaitsReports = isAwaiting } }

    /// Marks another node and its upstreams as unreachable.
    public func markUnreachable(_ node: NodeID) {
        update { contents in
            if contents.addresses.removeValue(forKey: node) != nil { contents.lostNodes[node] = Instant(.now()) }
            for name in contents.balancers.keys { contents.balancers[name]?.markUnreachable(node, at: Instant(.now())) }
        }
    }

    /// Sets whether the local instance of an app is being restarted for an update. Meanwhile, requests with no other
    /// upstream are queued.
    public func setUpdating(_ app: String, _ isUpdating: Bool) {
        update { contents in
            if isUpdating { contents.updatingApps.insert(app) } else { contents.updatingApps.remove(app) }
        }
    }

    /// The number of requests from this node's clients that the local upstream of an app is handling.
    public func inFlightCount(of app: String) -> Int { localMeter(of: app)?.inFlight ?? 0 }

    /// The number of tunnels from other nodes to the local upstream of an app, or of all apps if `app` is nil.
    public func inboundTunnelCount(of app: String? = nil) -> Int { exchange?.tunnelCount(to: app) ?? 0 }

    // MARK: For event loops

    /// The current routing table.
    @inlinable package var table: AppRoutingTable { currentTable.withLock { $0 } }

    /// The target of links from other homes; nil if none are expected.
    package var homeLinkApp: ProxiedApp? { homeLink.withLock { $0?.app } }

    /// Opens a tunnel through the worker to an app in a linked home.
    func openTunnel(
        to target: HomeTunnelTarget, within timeout: TimeAmount, on eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        guard let exchange, let worker = homeLink.withLock({ $0?.route })?.workerAddress(own: exchange) else {
            return eventLoop.makeFailedFuture(PeerTunnelError.unreachable)
        }
        return exchange.openTunnel(to: worker, app: target.name, within: timeout, on: eventLoop)
    }

    /// Represents an external server as an app with no upstreams in the cluster and that server as its only backup.
    package func externalApp(_ origin: WebOrigin) -> ProxiedApp {
        externalApps.withLock { externalApps in
            if let cached = externalApps[origin] { return cached }
            if externalApps.count >= Self.maxExternalApps { externalApps = [:] }
            let upstream = Upstream(
                node: nil, address: .external(ExternalHost(origin: origin, isOwnerConfigured: false)))
            var route = AppRoute(name: "\(origin)", port: 0)
            // An external server may be far away.
            route.connectTimeout = .seconds(5)
            let app = ProxiedApp(
                route, LoadBalancer(localNode: localNode, policy: .nearest), [], backups: [upstream],
                SharedAppState())
            externalApps[origin] = app
            return app
        }
    }

    /// Whether a selected upstream has become unresponsive and a healthy alternative exists.
    func shouldFailOver(_ upstream: Upstream, of name: String, excluding tried: [ObjectIdentifier]) -> Bool {
        guard let node = upstream.node, let app = table.app(named: name) ?? siteRelay.app(named: name) else {
            return false
        }
        // A failed health check is not enough. An app that is shutting down may still finish its requests, and a
        // single-threaded app delays its health check while it works.
        if let health = app.balancer[node] {
            let isHung = health.problem == .timedOut && health.since.advanced(by: Self.hangTimeout) <= Instant(.now())
            guard health.isHostUnreachable || isHung else { return false }
        }
        return app.hasAlternative(to: upstream, excluding: tried)
    }

    /// Whether the upstream's node has been unreachable for so long that its in-flight responses won't complete.
    func isNodeLost(_ upstream: Upstream) -> Bool {
        guard let node = upstream.node, let since = table.lostNodes[node] else { return false }
        return since.advanced(by: Self.lostNodeGracePeriod) <= Instant(.now())
    }

    func reportFailure(_ failure: ProxyFailure, of app: AppRoute) { onRequestFailure(app, failure) }

    /// Marks an upstream as down after a failed connect or a broken connection (a passive health check).
    func markFailed(_ upstream: Upstream, of app: String, _ problem: UpstreamProblem, isHostUnreachable: Bool = false) {
        guard let node = upstream.node else { return }
        update {
            $0.balancers[app]?.markFailed(node, problem, isHostUnreachable: isHostUnreachable, at: Instant(.now()))
        }
        if node == localNode { onLocalUpstreamFailure(app) }
    }

    // MARK: Routing table

    /// Applies a change, rebuilds the routing table, and wakes all queued requests.
    private func update(_ body: (inout Contents) -> Void) {
        let table = contents.withLock { contents in
            body(&contents)
            let table = makeTable(&contents)
            // Publish under the outer lock, so that an older table can't overwrite a newer one.
            currentTable.withLock { $0 = table }
            return table
        }
        for app in table.apps { app.state.queue.wakeAll() }
    }

    private func makeTable(_ contents: inout Contents) -> AppRoutingTable {
        let (states, previousUpstreams) = (contents.states, contents.upstreams)
        (contents.states, contents.upstreams) = ([:], [:])
        let ownHome = contents.homeName.map(AppBackup.home)
        let apps = contents.routes.map { configured in
            var route = configured
            route.backups.removeAll { $0 == ownHome }
            route.servesOtherHomes = route.backups != configured.backups
            var balancer = contents.balancers[route.name] ?? LoadBalancer(localNode: localNode, policy: route.policy)
            balancer.awaitsReports = contents.awaitsReports
            let previous = previousUpstreams[route.name] ?? []
            let upstreams = balancer.upstreams.map { entry in
                // A remote upstream is always recorded together with its node's address.
                let address = contents.addresses[entry.node] ?? Wire.SocketAddress(ip: .v4(0), port: 0)
                let isLocal = entry.node == localNode
                return findOrMakeUpstream(
                    isLocal ? .local(port: route.port) : .peer(address, app: route.name), of: entry.node, previous)
            }
            let backups = route.backups.map {
                findOrMakeUpstream(UpstreamAddress($0, of: route.name), of: nil, previous)
            }
            let state = states[route.name] ?? SharedAppState()
            (contents.states[route.name], contents.upstreams[route.name]) = (state, upstreams + backups)
            return ProxiedApp(
                route, balancer, upstreams, backups: backups, state,
                isUpdating: contents.updatingApps.contains(route.name))
        }
        return AppRoutingTable(apps, lostNodes: contents.lostNodes)
    }

    /// Returns the existing upstream if its address is unchanged, or else a new one that keeps the node's meter.
    private func findOrMakeUpstream(_ address: UpstreamAddress, of node: NodeID?, _ previous: [Upstream]) -> Upstream {
        if let existing = previous.first(where: { $0.node == node && $0.address == address }) { return existing }
        let meter = node == nil ? nil : previous.first { $0.node == node }?.meter
        return Upstream(node: node, address: address, meter: meter ?? UpstreamMeter())
    }
}
