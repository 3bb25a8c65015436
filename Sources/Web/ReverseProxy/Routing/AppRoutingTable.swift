internal import Balancing
internal import NIOCore
internal import Synchronization
internal import Wire

/// The mutable state of an app that outlives changes to its upstreams and to the routing table.
final class SharedAppState: Sendable {
    let queue = PendingRequestQueue()
    /// Counts the requests that have no upstream: queued and rejected ones.
    let meter = UpstreamMeter()
    /// Incremented per request to rotate through the upstreams.
    let roundRobinCounter = Atomic<Int>(0)
    let retryBudget = Mutex(RetryBudget(at: Instant(.now())))
}

/// An immutable snapshot of an app and its upstreams.
package final class ProxiedApp: Sendable {
    /// The result of selecting an upstream for a request.
    enum Selection {
        case upstream(Upstream)
        /// The eligible upstreams are at their concurrency limit.
        case allBusy
        /// No upstream or backup is healthy and untried.
        case unavailable
    }

    package let route: AppRoute
    let balancer: LoadBalancer
    /// The upstreams, in the same order as in `balancer`.
    let upstreams: [Upstream]
    /// The external servers and homes to use when no upstream in the cluster is available.
    let backups: [Upstream]
    let state: SharedAppState
    /// Whether this node's instance of the app is being replaced by another release.
    let isUpdating: Bool

    init(
        _ route: AppRoute, _ balancer: LoadBalancer, _ upstreams: [Upstream], backups: [Upstream],
        _ state: SharedAppState,
        isUpdating: Bool = false
    ) {
        (self.route, self.balancer, self.upstreams, self.isUpdating) = (route, balancer, upstreams, isUpdating)
        (self.backups, self.state) = (backups, state)
    }

    /// Selects the upstream for a request, skipping those in `tried`, which have already failed it.
    ///
    /// Without `rotates`, the round-robin order of other requests isn't affected.
    func selectUpstream(for client: IPAddress?, excluding tried: [ObjectIdentifier], rotates: Bool) -> Selection {
        let rotation =
            balancer.policy == .nearest && tried.isEmpty
            ? 0 : rotates ? state.roundRobinCounter.add(1, ordering: .relaxed).newValue : .random(in: 0 ... .max)
        var excludedNodes =
            tried.isEmpty ? [] : upstreams.filter { tried.contains(ObjectIdentifier($0)) }.compactMap(\.node)
        // The local instance must finish its requests, and gets no new ones while it restarts.
        if isUpdating { excludedNodes.append(balancer.localNode) }
        switch balancer.selectUpstream(
            for: FNV1a.hash64(client?.bytes ?? []), rotation: rotation, excluding: excludedNodes,
            inFlight: { upstreams[$0].meter.inFlight })
        {
        case .upstream(let index): return .upstream(upstreams[index])
        case .allBusy: return .allBusy
        case .unavailable:
            // Backups have no concurrency limit: their own proxies queue requests.
            let untried = tried.isEmpty ? backups : backups.filter { !tried.contains(ObjectIdentifier($0)) }
            return (untried.first { !$0.meter.isCoolingDown } ?? untried.first).map { .upstream($0) } ?? .unavailable
        }
    }

    /// Whether the cluster has a healthy, untried upstream other than this one.
    func hasAlternative(to upstream: Upstream, excluding tried: [ObjectIdentifier]) -> Bool {
        upstreams.indices.contains { index in
            upstreams[index] !== upstream && balancer.upstreams[index].problem == nil
                && !tried.contains(ObjectIdentifier(upstreams[index]))
        }
    }

    /// Takes one retry from the budget. Returns false if the budget is empty.
    func acquireRetry() -> Bool {
        let requests = upstreams.reduce(0) { $0 &+ $1.meter[.requests] }
        return state.retryBudget.withLock { $0.acquire(totalRequests: requests, at: Instant(.now())) }
    }

    /// Counts a request that was denied access to the app.
    package func recordUnauthorized() { state.meter.add(.unauthorized) }

    /// Wakes queued requests because an upstream has capacity again.
    func wakeQueuedRequests() {
        // Pairs with the fence in `enqueue`: either we see the new entry, or its request sees the free capacity.
        if balancer.maxInFlight < .max || isUpdating { atomicMemoryFence(ordering: .sequentiallyConsistent) }
        // Sticky requests each wait for one specific upstream, so all must check.
        if balancer.policy == .sticky { state.queue.wakeAll() } else { state.queue.wakeNext() }
    }
}

/// An immutable snapshot of all apps and their routes. Lookups need no lock.
@usableFromInline package final class AppRoutingTable: Sendable {
    /// A path prefix that routes to an app.
    package struct Mount: Sendable {
        package let app: ProxiedApp
        package let prefix: PathPrefix
    }

    /// The apps, longest path first.
    let apps: [ProxiedApp]
    /// The unreachable nodes, and when each was lost.
    let lostNodes: [NodeID: Instant]
    /// The mounts for specific hosts and those for all hosts. Each list has the longest prefix first.
    private let byHost: [String: [Mount]]
    private let anyHost: [Mount]
    package let isEmpty: Bool
    /// Whether any app is routed by host.
    package let hasHostRoutes: Bool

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
            // An app's path prefix is also stripped on the app's own hosts.
            let mounts = (["/"] + [app.route.path].compactMap { $0 }).map { Mount(app: app, prefix: PathPrefix($0)) }
            for host in app.route.hosts { byHost[host, default: []] += mounts }
        }
        // The sort is stable, so a route wins a tie.
        self.byHost = byHost.mapValues { $0.sorted { $0.prefix.length > $1.prefix.length } }
        (isEmpty, hasHostRoutes) = (apps.isEmpty, !byHost.isEmpty)
    }

    func app(named name: String) -> ProxiedApp? { apps.first { $0.route.name == name } }

    /// Whether the upstream is on another node and draining.
    func isDraining(_ upstream: Upstream) -> Bool {
        guard case .peer(_, let name) = upstream.address, let node = upstream.node else { return false }
        return app(named: name)?.balancer[node]?.isDraining ?? false
    }

    /// The most specific match for a decoded path: host-specific mounts come first, then the longest prefix wins.
    package func mount(host: String?, path: Range<Int>, of bytes: Span<UInt8>) -> Mount? {
        if let hostMounts = host.flatMap({ byHost[$0] }) {
            for mount in hostMounts where mount.prefix.contains(path, of: bytes) { return mount }
        }
        for mount in anyHost where mount.prefix.contains(path, of: bytes) { return mount }
        return nil
    }
}

extension Instant {
    /// Converts a NIO deadline. Both types use the monotonic clock.
    init(_ deadline: NIODeadline) { self.init(nanoseconds: Int64(deadline.uptimeNanoseconds)) }
}
