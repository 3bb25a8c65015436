internal import ClusterState
internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import HomeLink
internal import Homes
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ReverseProxy
internal import ServiceLifecycle
internal import Synchronization
internal import Wire

/// What the parts of the link service share.
struct LinkContext: Sendable {
    let daemonState: DaemonState
    let store: HomeStore
    let mailbox: Mailbox
    let addressMonitor: any PublicAddressAccess
    let logger: Logger

    var links: HomeLinks { daemonState.homeLinks }
}

/// Executes `bramble home`. While there are homes or invitations, it also routes `/.bramble/link` to the worker, and on
/// the worker it keeps the links.
struct HomeLinkService: Service {
    private let context: LinkContext
    private let apps: AppRegistry

    init(
        settings: SettingsService, daemonState: DaemonState, mailbox: Mailbox, apps: AppRegistry,
        addressMonitor: any PublicAddressAccess, logger: Logger
    ) {
        context = LinkContext(
            daemonState: daemonState, store: HomeStore(settings: settings, daemonState: daemonState, logger: logger),
            mailbox: mailbox,
            addressMonitor: addressMonitor, logger: logger)
        self.apps = apps
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await context.links.stored.run(forEach: \.linkID) { await takePart(as: $0) } }
                // The control socket limits the number of commands.
                for await command in context.links.commands.stream {
                    group.addTask { command.respond(await HomeCommands(context).reply(to: command.request)) }
                }
            }
        }
    }

    private func takePart(as id: HomeID) async {
        let (daemonState, port) = (context.daemonState, LatestValue<UInt16?>(nil))
        context.links.handlers.withLock { $0.sender = { try await askWorker($0, $1, to: $2) } }
        await withDiscardingTaskGroup { group in
            group.addTask {
                await WorkerRole(daemonState: daemonState, mailbox: context.mailbox).whileWorker {
                    await LinkWorker(context, id: id).run(port: port)
                }
            }
            group.addTask { await daemonState.recordFeed.subscribe(to: HomeLinkRecord.self, recordChange) }
            await port.run(forEach: { $0 ?? 0 }) { port in
                for await status in daemonState.worker.values() { apps.setHomeLink(Self.route(status, port: port)) }
            }
        }
        apps.setHomeLink(nil)
        context.links.handlers.withLock { $0.sender = nil }
    }

    private func recordChange(_ key: RecordKey<HomeLinkRecord>, _ record: HomeLinkRecord?) {
        let change = record.map { (isReachable: $0.isReachable, at: MonotonicClock.now()) }
        context.daemonState.update {
            if $0.homeLinkChanges[key.id]?.isReachable != change?.isReachable { $0.homeLinkChanges[key.id] = change }
        }
    }

    /// `port` is that of this node's listener; 0 if it has none.
    private static func route(_ status: WorkerStatus, port: UInt16) -> HomeLinkRoute {
        guard port == 0 else { return .local(port: port) }
        guard let address = status.peerAddress else { return .unavailable }
        return .peer(ReleasePort.address(forGossip: address))
    }

    /// Has the worker send a request. The connection goes through this node's web server, like one from another home.
    private func askWorker(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID) async throws -> [UInt8] {
        guard !context.daemonState.worker.value.isWorker, let identity = context.links.homes?.identity,
            let key = identity.linkKey(with: identity.publicKey)
        else { throw LinkError.closed }
        let loopback = IPAddress.v4(0x7F00_0001)
        let address = HomeAddress(ip: loopback, port: context.daemonState.snapshot.httpPort, usesTLS: false)
        let dialer = LinkDialer(.home(identity.id), key: key) { $0 == identity.id }
        let connection = try await dialer.connect(to: address, at: loopback)
        defer { connection.close() }
        let requests = LinkRequests(connection)
        async let _ = requests.run { _, _, _ in throw LinkError.refused }
        return try await requests.request(kind, body, to: home)
    }
}
