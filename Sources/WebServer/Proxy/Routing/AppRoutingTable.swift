internal import Balancing
internal import NIOCore
internal import Synchronization
internal import Wire

/// What stays of an app while its copies come and go.
final class AppState: Sendable {
    let line = WaitingLine()
    /// Counts the requests that no copy has: those in the line, and those that are turned away.
    let meter = CopyMeter()
    /// Another number for each request.
    let turn = Atomic<Int>(0)
    let budget = Mutex(RepeatBudget(at: Instant(.now())))
}

/// An app with its copies, as of one moment.
final class ServedApp: Sendable {
    /// What becomes of a request.
    enum Choice {
        case copy(ServedCopy)
        case busy
        case nobody
    }

    let route: AppRoute
    let copies: AppCopies
    /// The same copies, in the same order.
    let places: [ServedCopy]
    /// Who answers if no copy can.
    let backups: [ServedCopy]
    let state: AppState
    /// Whether this node's copy is about to be another program.
    let isChanging: Bool

    init(
        _ route: AppRoute, _ copies: AppCopies, _ places: [ServedCopy], backups: [ServedCopy], _ state: AppState,
        isChanging: Bool = false
    ) {
        (self.route, self.copies, self.places, self.isChanging) = (route, copies, places, isChanging)
        (self.backups, self.state) = (backups, state)
    }

    /// The copy that gets a request next. `tried` have just failed at it.
    func choose(for visitor: UInt64, besides tried: [ObjectIdentifier]) -> Choice {
        let turn = copies.balance == .nearest && tried.isEmpty ? 0 : state.turn.add(1, ordering: .relaxed).newValue
        var nodes = tried.isEmpty ? [] : places.filter { tried.contains(ObjectIdentifier($0)) }.compactMap(\.node)
        // Its last requests are to end, and nobody is to ask while it starts.
        if isChanging { nodes.append(copies.own) }
        switch copies.choose(for: visitor, turn: turn, besides: nodes, underWay: { places[$0].meter.underWay }) {
        case .copy(let index): return .copy(places[index])
        case .busy: return .busy
        case .nobody:
            // No limit counts for them: their own proxies have lines.
            let left = tried.isEmpty ? backups : backups.filter { !tried.contains(ObjectIdentifier($0)) }
            return (left.first { !$0.meter.isResting } ?? left.first).map { .copy($0) } ?? .nobody
        }
    }

    /// Whether another copy could answer in place of this one.
    func hasOther(than copy: ServedCopy, besides tried: [ObjectIdentifier]) -> Bool {
        places.indices.contains { index in
            places[index] !== copy && copies.copies[index].problem == nil
                && !tried.contains(ObjectIdentifier(places[index]))
        }
    }

    /// Whether a request may be sent once more, to another copy.
    func mayRepeat() -> Bool {
        let requests = places.reduce(0) { $0 &+ $1.meter[.requests] }
        return state.budget.withLock { $0.take(requests: requests, at: Instant(.now())) }
    }

    /// A copy has room for one more of those that wait.
    func callWaiting() {
        // Whoever joins the line looks at the copies after that. One of the two sees what the other has done.
        if copies.limit < .max || isChanging { atomicMemoryFence(ordering: .sequentiallyConsistent) }
        // Each of these waits for a certain copy.
        if copies.balance == .sticky { state.line.callAll() } else { state.line.callNext() }
    }
}

/// All apps as of one moment. Whoever has it looks things up without waiting for anybody.
final class AppTable: Sendable {
    /// A path that leads to an app.
    struct Mount: Sendable {
        let app: ServedApp
        let prefix: PathPrefix
    }

    /// The one with the narrowest path first.
    let apps: [ServedApp]
    /// Nodes that can't be reached any more, and since when.
    let lost: [NodeID: Instant]
    /// The mounts of single hosts, and those of all hosts. The longest prefix is first in each list.
    private let byHost: [String: [Mount]]
    private let anyHost: [Mount]

    init(_ apps: [ServedApp] = [], lost: [NodeID: Instant] = [:]) {
        self.lost = lost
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
    var hasHosts: Bool { !byHost.isEmpty }

    func app(named name: String) -> ServedApp? { apps.first { $0.route.name == name } }

    /// Whether a copy on another node is out of service.
    func isResting(_ copy: ServedCopy) -> Bool {
        guard case .node(_, let name) = copy.place, let node = copy.node else { return false }
        return app(named: name)?.copies[node]?.isResting ?? false
    }

    /// The most specific match for a decoded path: a host's own mounts go before those of all hosts, then the longest path wins.
    func mount(host: String?, path: Range<Int>, of bytes: Span<UInt8>) -> Mount? {
        if let own = host.flatMap({ byHost[$0] }) {
            for mount in own where mount.prefix.contains(path, of: bytes) { return mount }
        }
        for mount in anyHost where mount.prefix.contains(path, of: bytes) { return mount }
        return nil
    }
}

extension Instant {
    /// The same clock.
    init(_ deadline: NIODeadline) { self.init(nanoseconds: Int64(deadline.uptimeNanoseconds)) }
}
