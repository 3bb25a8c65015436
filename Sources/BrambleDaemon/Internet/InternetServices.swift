internal import Logging
internal import ServiceLifecycle
internal import Settings

/// The parts of the daemon that make the home reachable from the Internet. They are idle with default settings.
struct InternetServices: Service, SettingsSubscriber {
    /// The home's public addresses, for the services that need them.
    let addresses: PublicAddressMonitor
    private let forwarder: PortForwarder
    private let daemonState: DaemonState

    init(daemonState: DaemonState, logger: Logger) {
        self.daemonState = daemonState
        addresses = PublicAddressMonitor(daemonState: daemonState, logger: logger)
        forwarder = PortForwarder(daemonState: daemonState, logger: logger)
    }

    /// Must run before the node thread gets a new floating address.
    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.self) { await forwarder.apply($0) }] }

    func run() async {
        await forwarder.apply(daemonState.snapshot.configuration)
        try? await gracefulShutdown()
        await forwarder.stop()
    }
}
