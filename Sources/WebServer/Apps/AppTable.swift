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
    private let path: [UInt8]

    init(
        _ route: AppRoute, _ copies: AppCopies, _ places: [ServedCopy], backups: [ServedCopy], _ state: AppState,
        isChanging: Bool = false
    ) {
        (self.route, self.copies, self.places, self.isChanging) = (route, copies, places, isChanging)
        (self.backups, self.state) = (backups, state)
        path = Array((route.path ?? "").utf8)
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

    /// Whether a decoded path is this app's, or below it.
    func answers(_ range: Range<Int>, of bytes: Span<UInt8>) -> Bool {
        guard !path.isEmpty, range.count >= path.count else { return false }
        for offset in path.indices where bytes[range.lowerBound + offset] != path[offset] { return false }
        return path.count == 1 || range.count == path.count
            || bytes[range.lowerBound + path.count] == UInt8(ascii: "/")
    }
}

/// All apps as of one moment. Whoever has it looks things up without waiting for anybody.
final class AppTable: Sendable {
    /// The one with the narrowest path first.
    let apps: [ServedApp]
    /// Nodes that can't be reached any more, and since when.
    let lost: [NodeID: Instant]
    private let hosts: [String: ServedApp]

    init(_ apps: [ServedApp] = [], lost: [NodeID: Instant] = [:]) {
        self.lost = lost
        self.apps = apps.sorted { ($0.route.path?.utf8.count ?? 0) > ($1.route.path?.utf8.count ?? 0) }
        hosts = Dictionary(apps.flatMap { app in app.route.hosts.map { ($0, app) } }) { first, _ in first }
    }

    var isEmpty: Bool { apps.isEmpty }
    /// Whether any app has hosts of its own.
    var hasHosts: Bool { !hosts.isEmpty }

    func app(named name: String) -> ServedApp? { apps.first { $0.route.name == name } }

    /// Whether a copy on another node is out of service.
    func isResting(_ copy: ServedCopy) -> Bool {
        guard case .node(_, let name) = copy.place, let node = copy.node else { return false }
        return app(named: name)?.copies[node]?.isResting ?? false
    }

    /// The app that answers all that is asked for at a host.
    func app(at host: String) -> ServedApp? { hosts[host] }
}

extension Instant {
    /// The same clock.
    init(_ deadline: NIODeadline) { self.init(nanoseconds: Int64(deadline.uptimeNanoseconds)) }
}
