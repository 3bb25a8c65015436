internal import Balancing
internal import NIOCore
internal import Synchronization
internal import Wire

/// What stays of an app while its copies come and go.
final class SharedAppState: Sendable {
    let queue = PendingRequestQueue()
    /// Counts the requests that no copy has: those in the line, and those that are turned away.
    let meter = UpstreamMeter()
    /// Another number for each request.
    let roundRobinCounter = Atomic<Int>(0)
    let retryBudget = Mutex(RetryBudget(at: Instant(.now())))
}

/// An app with its copies, as of one moment.
final class ProxiedApp: Sendable {
    /// What becomes of a request.
    enum Selection {
        case upstream(Upstream)
        case allBusy
        case unavailable
    }

    let route: AppRoute
    let balancer: LoadBalancer
    /// The same copies, in the same order.
    let upstreams: [Upstream]
    /// Who answers if no copy can.
    let backups: [Upstream]
    let state: SharedAppState
    /// Whether this node's copy is about to be another program.
    let isUpdating: Bool

    init(
        _ route: AppRoute, _ balancer: LoadBalancer, _ upstreams: [Upstream], backups: [Upstream],
        _ state: SharedAppState,
        isUpdating: Bool = false
    ) {
        (self.route, self.balancer, self.upstreams, self.isUpdating) = (route, balancer, upstreams, isUpdating)
        (self.backups, self.state) = (backups, state)
    }

    /// The copy that gets a request next. `tried` have just failed at it.
    func selectUpstream(for affinityKey: UInt64, excluding tried: [ObjectIdentifier]) -> Selection {
        let rotation =
            balancer.policy == .nearest && tried.isEmpty
            ? 0 : state.roundRobinCounter.add(1, ordering: .relaxed).newValue
        var excludedNodes =
            tried.isEmpty ? [] : upstreams.filter { tried.contains(ObjectIdentifier($0)) }.compactMap(\.node)
        // Its last requests are to end, and nobody is to ask while it starts.
        if isUpdating { excludedNodes.append(balancer.localNode) }
        switch balancer.selectUpstream(
            for: affinityKey, rotation: rotation, excluding: excludedNodes, inFlight: { upstreams[$0].meter.inFlight })
        {
        case .upstream(let index): return .upstream(upstreams[index])
        case .allBusy: return .allBusy
        case .unavailable:
            // No limit counts for them: their own proxies have lines.
            let untried = tried.isEmpty ? backups : backups.filter { !tried.contains(ObjectIdentifier($0)) }
            return (untried.first { !$0.meter.isCoolingDown } ?? untried.first).map { .upstream($0) } ?? .unavailable
        }
    }

    /// Whether another copy could answer in place of this one.
    func hasAlternative(to upstream: Upstream, excluding tried: [ObjectIdentifier]) -> Bool {
        upstreams.indices.contains { index in
            upstreams[index] !== upstream && balancer.upstreams[index].problem == nil
                && !tried.contains(ObjectIdentifier(upstreams[index]))
        }
    }

    /// Whether a request may be sent once more, to another copy.
    func acquireRetry() -> Bool {
        let requests = upstreams.reduce(0) { $0 &+ $1.meter[.requests] }
        return state.retryBudget.withLock { $0.acquire(totalRequests: requests, at: Instant(.now())) }
    }

    /// A copy has room for one more of those that wait.
    func wakeQueuedRequests() {
        // Whoever joins the line looks at the copies after that. One of the two sees what the other has done.
        if balancer.maxInFlight < .max || isUpdating { atomicMemoryFence(ordering: .sequentiallyConsistent) }
        // Each of these waits for a certain copy.
        if balancer.policy == .sticky { state.queue.wakeAll() } else { state.queue.wakeNext() }
    }
}

/// All apps as of one moment. Whoever has it looks things up without waiting for anybody.
final class AppRoutingTable: Sendable {
    /// A path that leads to an app.
    struct Mount: Sendable {
        let app: ProxiedApp
        let prefix: PathPrefix
    }

    /// The one with the narrowest path first.
    let apps: [ProxiedApp]
    /// Nodes that can't be reached any more, and since when.
    let lostNodes: [NodeID: Instant]
    /// The mounts of single hosts, and those of all hosts. The longest prefix is first in each list.
    private let byHost: [String: [Mount]]
    private let anyHost: [Mount]

    init(_ apps: [ProxiedApp] = [], lostNodes: [NodeID: Instant] = [:]) {
        self.lostNodes = lostNodes
        self.apps = apps.sorted { ($0.route.path?.utf8.count ?? 0) > ($1.route.path?.utf8.count ?? 0) }
        anyHost = self.apps.compactMap { app in app.route.path.map { Mount(app: app, prefix: PathPrefix($0)) } }
        var byHost: [String: [Mount]] = [:]
        for app in apps {
            for route in app.route.routes {
                byHost[route.host.description, default: []].append(Mount(app: app, prefix: PathPrefix(route.path)))
            }
        }
        for app in apps {
            // At a host of its own, an app's path is stripped as it is elsewhere.
            let mounts = (["/"] + [app.route.path].compactMap { $0 }).map { Mount(app: app, prefix: PathPrefix($0)) }
            for host in app.route.hosts { byHost[host, default: []] += mounts }
        }
        // The sort is stable, so a route wins a tie.
        self.byHost = byHost.mapValues { $0.sorted { $0.prefix.length > $1.prefix.length } }
    }

    var isEmpty: Bool { apps.isEmpty }
    /// Whether the host matters for any app.
    var hasHostRoutes: Bool { !byHost.isEmpty }

    func app(named name: String) -> ProxiedApp? { apps.first { $0.route.name == name } }

    /// Whether a copy on another node is out of service.
    func isDraining(_ upstream: Upstream) -> Bool {
        guard case .peer(_, let name) = upstream.address, let node = upstream.node else { return false }
        return app(named: name)?.balancer[node]?.isDraining ?? false
    }

    /// The most specific match for a decoded path: a host's own mounts go before those of all hosts, then the longest path wins.
    func mount(host: String?, path: Range<Int>, of bytes: Span<UInt8>) -> Mount? {
        if let hostMounts = host.flatMap({ byHost[$0] }) {
            for mount in hostMounts where mount.prefix.contains(path, of: bytes) { return mount }
        }
        for mount in anyHost where mount.prefix.contains(path, of: bytes) { return mount }
        return nil
    }
}

extension Instant {
    /// The same clock.
    init(_ deadline: NIODeadline) { self.init(nanoseconds: Int64(deadline.uptimeNanoseconds)) }
}
