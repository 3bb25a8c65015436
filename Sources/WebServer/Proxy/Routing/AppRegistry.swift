public import Balancing
public import Exchange
internal import NIOCore
internal import Synchronization
public import Wire

/// The apps behind the web server, and how it stands with their copies. It may change at any time, and belongs to no thread.
public final class Apps: Sendable {
    private struct Contents {
        var routes: [AppRoute] = []
        var copies: [String: AppCopies] = [:]
        var addresses: [NodeID: Wire.SocketAddress] = [:]
        /// Nodes that had copies and can't be reached any more, and since when.
        var lost: [NodeID: Instant] = [:]
        /// What stays of an app and of its copies when something changes.
        var states: [String: AppState] = [:]
        /// Those whose program on this node is about to be another one.
        var changing: Set<String> = []
        var served: [String: [ServedCopy]] = [:]
    }

    private let own: NodeID
    private let contents = Mutex(Contents())
    /// What event loops read. It is made anew with each change, and held by nobody for long.
    private let current = Mutex(AppTable())
    private let way = Mutex<Exchange?>(nil)
    /// The web servers to which rules of sites lead.
    private let others = Mutex<[WebOrigin: ServedApp]>([:])
    /// Is told when a copy on this node has failed, so that it is looked at again soon.
    private let whenInDoubt: @Sendable (String) -> Void
    /// Is told of each request that got no answer, or only a part of one. It is called on event loops.
    private let whenFailed: @Sendable (AppRoute, AppFailure) -> Void

    /// An app that has answered no check for this long hangs.
    private static let hanging = Duration.seconds(10)
    /// How long a node may be out of reach, as in a poor wireless network, until what it was sending is given up.
    private static let absence = Duration.seconds(3)
    /// So many are remembered.
    private static let mostOthers = 256

    /// No apps yet. `own` is this node.
    public init(
        own: NodeID = NodeID(high: 0, low: 0), whenInDoubt: @escaping @Sendable (String) -> Void = { _ in },
        whenFailed: @escaping @Sendable (AppRoute, AppFailure) -> Void = { _, _ in }
    ) {
        (self.own, self.whenInDoubt, self.whenFailed) = (own, whenInDoubt, whenFailed)
    }

    /// By which copies on other nodes are reached; without it, they aren't.
    public var exchange: Exchange? {
        get { way.withLock { $0 } }
        set { way.withLock { $0 = newValue } }
    }

    /// The port of an app on this node; nil if there is none with that name.
    public func port(of app: String) -> UInt16? { table.app(named: app)?.route.port }

    /// There are these apps from now on, and no others. What is known of their copies stays.
    public func follow(_ routes: [AppRoute]) {
        change { contents in
            contents.routes = routes
            contents.copies = contents.copies.filter { name, _ in routes.contains { $0.name == name } }
            for route in routes {
                var copies = contents.copies[route.name] ?? AppCopies(own: own, balance: route.balance)
                (copies.balance, copies.limit) = (route.balance, route.limit)
                contents.copies[route.name] = copies
            }
        }
    }

    /// Somebody has looked at this node's copy of an app, from `began` until now.
    public func note(_ report: CopyReport, since began: Instant, at now: Instant) {
        change { $0.copies[report.app]?.note(report, of: own, at: now) }
        guard let meter = ownMeter(of: report.app) else { return }
        meter.add(.checks)
        meter.add(.checkTime, TimeAmount(began.duration(to: now)))
        if report.problem != nil { meter.add(.failedChecks) }
    }

    private func ownMeter(of app: String) -> CopyMeter? {
        table.app(named: app)?.places.first { $0.node == own }?.meter
    }

    /// Another node has these copies, and no others. Its exchange listens at `address`.
    public func note(_ reports: [CopyReport], of node: NodeID, at address: Wire.SocketAddress, _ now: Instant) {
        change { contents in
            (contents.addresses[node], contents.lost[node]) = (address, nil)
            for name in contents.copies.keys where !reports.contains(where: { $0.app == name }) {
                contents.copies[name]?.forget(node)
            }
            for report in reports { contents.copies[report.app]?.note(report, of: node, at: now) }
        }
    }

    /// Another node can't be reached any more.
    public func forget(_ node: NodeID) {
        change { contents in
            if contents.addresses.removeValue(forKey: node) != nil { contents.lost[node] = Instant(.now()) }
            for name in contents.copies.keys { contents.copies[name]?.miss(node, at: Instant(.now())) }
        }
    }

    /// This node's copy of an app gets another program, or has got it. Requests that nobody else can answer wait meanwhile.
    public func setChanging(_ app: String, _ isChanging: Bool) {
        change { contents in
            if isChanging { contents.changing.insert(app) } else { contents.changing.remove(app) }
        }
    }

    /// How many requests this node's copy of an app is answering for this node's visitors.
    public func load(of app: String) -> Int { ownMeter(of: app)?.underWay ?? 0 }

    /// How many connections other nodes have to this node's copy of an app, or to any.
    public func guests(of app: String? = nil) -> Int { exchange?.openTunnels(to: app) ?? 0 }

    // MARK: For event loops

    /// The apps as of now.
    var table: AppTable { current.withLock { $0 } }

    /// A web server outside the cluster, as if it were the backup of an app that runs nowhere.
    func outside(_ origin: WebOrigin) -> ServedApp {
        others.withLock { others in
            if let known = others[origin] { return known }
            if others.count >= Self.mostOthers { others = [:] }
            let copy = ServedCopy(node: nil, place: .outside(OutsideHost(origin: origin, isOwners: false)))
            var route = AppRoute(name: "\(origin)", port: 0)
            // It may be far away.
            route.connectTimeout = .seconds(5)
            let app = ServedApp(
                route, AppCopies(own: own, balance: .nearest), [], backups: [copy],
                AppState())
            others[origin] = app
            return app
        }
    }

    /// Whether a copy that had been chosen doesn't answer any more, and another one does.
    func isDown(_ copy: ServedCopy, of name: String, besides tried: [ObjectIdentifier]) -> Bool {
        guard let node = copy.node, let app = table.app(named: name) else { return false }
        // One that is shutting down may finish what it has begun, and so may one that does one thing
        // at a time: its check has to wait, too.
        if let known = app.copies[node] {
            let isHung = known.problem == .silent && known.since.advanced(by: Self.hanging) <= Instant(.now())
            guard known.hasVanished || isHung else { return false }
        }
        return app.hasOther(than: copy, besides: tried)
    }

    /// Whether the node of a copy has been away for so long that what it had begun won't go on.
    func isLost(_ copy: ServedCopy) -> Bool {
        guard let node = copy.node, let since = table.lost[node] else { return false }
        return since.advanced(by: Self.absence) <= Instant(.now())
    }

    func noteFailure(_ failure: AppFailure, of app: AppRoute) { whenFailed(app, failure) }

    /// A copy could not be reached, or broke off.
    func failed(_ copy: ServedCopy, of app: String, _ problem: CopyProblem, hasVanished: Bool = false) {
        guard let node = copy.node else { return }
        change { $0.copies[app]?.failed(node, problem, hasVanished: hasVanished, at: Instant(.now())) }
        if node == own { whenInDoubt(app) }
    }

    // MARK: The table

    private func change(_ body: (inout Contents) -> Void) {
        let table = contents.withLock { contents in
            body(&contents)
            let table = makeTable(&contents)
            // In here, so that no older one comes later.
            current.withLock { $0 = table }
            return table
        }
        for app in table.apps { app.state.line.callAll() }
    }

    private func makeTable(_ contents: inout Contents) -> AppTable {
        let (states, served) = (contents.states, contents.served)
        (contents.states, contents.served) = ([:], [:])
        let apps = contents.routes.map { route in
            let copies = contents.copies[route.name] ?? AppCopies(own: own, balance: route.balance)
            let former = served[route.name] ?? []
            let places = copies.copies.map { copy in
                // A copy elsewhere and the address of its node are noted together.
                let address = contents.addresses[copy.node] ?? Wire.SocketAddress(ip: .v4(0), port: 0)
                let isHere = copy.node == own
                return serve(isHere ? .here(port: route.port) : .node(address, app: route.name), of: copy.node, former)
            }
            let backups = route.backups.map {
                serve(.outside(OutsideHost(origin: $0, isOwners: true)), of: nil, former)
            }
            let state = states[route.name] ?? AppState()
            (contents.states[route.name], contents.served[route.name]) = (state, places + backups)
            return ServedApp(
                route, copies, places, backups: backups, state, isChanging: contents.changing.contains(route.name))
        }
        return AppTable(apps, lost: contents.lost)
    }

    /// The same copy as before if its place is the same. What was counted stays with its node.
    private func serve(_ place: AppPlace, of node: NodeID?, _ former: [ServedCopy]) -> ServedCopy {
        if let same = former.first(where: { $0.node == node && $0.place == place }) { return same }
        let meter = node == nil ? nil : former.first { $0.node == node }?.meter
        return ServedCopy(node: node, place: place, meter: meter ?? CopyMeter())
    }
}
