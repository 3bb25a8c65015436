internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import Dashboard
internal import Exchange
internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import LinuxPlatform
internal import NodeCore
internal import ReverseProxy
internal import Synchronization
internal import Wire

/// Executes `bramble home`. While there are homes or invitations, it also routes `/.bramble/link` to the worker, and on
/// the worker it keeps the links.
struct LinkJob: Job {
    private let context: LinkContext

    init(_ context: LinkContext) {
        self.context = context
        context.links.handlers.withLock { $0.sender = request }
    }

    var stopStage: StopStage { .afterNode }
    var routes: [Route] { HomeRoutes.all }

    var handlers: [OperationHandler] {
        [OperationHandler(HomeRequest.self) { try await HomeRequestHandler(context).reply(to: $0) }]
    }

    func run() async { await context.links.stored.run(forEach: \.linkID) { await takePart(as: $0) } }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        if let homes = status(view, at: now)?.homes, !homes.isEmpty { report[.homes] = homes }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] { status(view, at: now)?.conditions ?? [] }

    private func status(_ view: NodeView, at now: Instant) -> HomeStatusBuilder? {
        view.node.map { context.status(of: StoredHomes($0.settings.values), view, at: now) }
    }

    private func takePart(as id: HomeID) async {
        let (changes, proxy, port) = (context.daemon.changes, context.daemon.apps.registry, LatestValue<UInt16?>(nil))
        await withDiscardingTaskGroup { group in
            group.addTask {
                await changes.whileWorker(\.isWorker) { await LinkWorker(context, id: id).run(port: port) }
            }
            group.addTask { await recordLinkChanges() }
            await port.run(forEach: { $0 ?? 0 }) { port in
                await changes.observeWorker { proxy.setHomeLink(Self.route(changes.worker, port: port)) }
            }
        }
        proxy.setHomeLink(nil)
    }

    private func recordLinkChanges() async {
        var subscription = RecordSubscription<HomeLinkRecord>()
        await context.daemon.changes.observeRecords { records in
            for (key, record) in subscription.changes(in: records) {
                let change = record.map { (isReachable: $0.isReachable, at: MonotonicClock.now()) }
                context.linkChanges.withLock {
                    if $0[key.id]?.isReachable != change?.isReachable { $0[key.id] = change }
                }
            }
        }
    }

    /// `port` is that of this node's listener; 0 if it has none.
    private static func route(_ status: WorkerStatus, port: UInt16) -> HomeLinkRoute {
        guard port == 0 else { return .local(port: port) }
        guard let address = status.peerAddress else { return .unavailable }
        return .peer(ReleasePort.address(forGossip: address))
    }

    /// Sends a request over this node's link to a home, or else through the worker.
    private func request(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID, timeout: Duration)
        async throws(HomeRequestError) -> [UInt8]
    {
        let asksWorker = context.links.stored.value.linkID != nil && context.open.withLock { $0[home] == nil }
        do {
            return try await LinkError.withTimeout(timeout) {
                try await asksWorker ? askWorker(kind, body, to: home) : context.forward(kind, body, to: home)
            }
        } catch {
            throw error == .closed ? .closed : .unanswered
        }
    }

    /// Has the worker send a request. The connection goes through this node's web server, like one from another home.
    private func askWorker(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID) async throws -> [UInt8] {
        guard !context.daemon.changes.worker.isWorker, let identity = context.links.linked?.identity,
            let key = identity.linkKey(with: identity.publicKey)
        else { throw LinkError.closed }
        let loopback = IPAddress.v4(0x7F00_0001)
        let address = HomeAddress(ip: loopback, port: context.daemon.service.httpPort, usesTLS: false)
        let dialer = LinkDialer(.home(identity.id), key: key) { $0 == identity.id }
        let connection = try await dialer.connect(to: address, at: loopback)
        defer { connection.close() }
        let requests = LinkRequests(connection)
        async let _ = requests.run { _, _, _ in throw LinkError.refused }
        return try await requests.request(kind, body, to: home)
    }
}
