internal import ControlAPI
internal import FeatureKit
internal import Homes
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Wire

/// The parts of the daemon that make the home reachable from the Internet. They are idle with default settings.
struct InternetServices: Service, SettingsSubscriber {
    private typealias Check = (name: HostName?, respond: @Sendable (ControlReply) -> Void)

    /// The home's public addresses, for the services that need them.
    let addresses: PublicAddressMonitor
    private let forwarder: PortForwarder
    private let daemonState: DaemonState
    /// The waiting requests of `bramble check --outside`, which run one at a time.
    private let checks = AsyncStream.makeStream(of: Check.self, bufferingPolicy: .bufferingOldest(2))

    init(daemonState: DaemonState, logger: Logger) {
        self.daemonState = daemonState
        addresses = PublicAddressMonitor(daemonState: daemonState, logger: logger)
        forwarder = PortForwarder(daemonState: daemonState, logger: logger)
        let responder = ProbeResponder(daemonState: daemonState)
        daemonState.homeLinks.onRequest(.probe) { await responder.respond(to: $1, from: $0) }
    }

    /// Must run before the node thread gets a new floating address.
    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.self) { await forwarder.apply($0) }] }

    /// Queues a request of `bramble check --outside`. Doesn't block.
    func check(_ name: HostName?, respond: @escaping @Sendable (ControlReply) -> Void) {
        if case .enqueued = checks.continuation.yield((name, respond)) { return }
        respond(.failure("This node is busy with other checks, or is stopping. Try again in a minute."))
    }

    func run() async {
        await forwarder.apply(daemonState.snapshot.configuration)
        await cancelWhenGracefulShutdown {
            for await check in checks.stream {
                let facts = await OutsideFactFinder(name: check.name, daemonState: daemonState, monitor: addresses)
                    .gather()
                check.respond(
                    Task.isCancelled ? .failure("This node is stopping. Use another one.") : CheckOutside.reply(facts))
            }
        }
        await forwarder.stop()
    }
}
