internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings

/// Runs the dashboard's server, and connects its routes to the daemon.
struct DashboardService: Service {
    private let server: DashboardServer
    private let listeners: DashboardListeners
    private let backend: Backend
    private let access: AccessService
    private let daemonState: DaemonState

    init(
        releases: DashboardReleases,
        access: AccessService, daemonState: DaemonState, logger: Logger
    ) {
        server = DashboardServer(
            addresses: daemonState.snapshot.configuration.http.addresses, usesReservedPorts: Systemd.hasDescriptorStore,
            certificates: daemonState.certificateStore, logger: logger
        ) { daemonState.snapshot.trustedClients.mayOpenDashboard($0) }
        listeners = DashboardListeners(server, daemonState: daemonState, logger: logger)
        var backend = Self.makeBackend(daemonState, authenticator: access.authenticator)
        backend.passwords = access.passwords
        backend.releases = releases
        backend.probeURL = { daemonState.snapshot.jobs.first((any BrowserProbe).self)?.probeURL }
        self.backend = backend
        self.access = access
        self.daemonState = daemonState
    }

    private static func makeBackend(_ daemonState: DaemonState, authenticator: AccessControl) -> Backend {
        var backend = Backend(authenticator: authenticator) { request in
            // Pages ask for the status often, so it involves neither the node thread nor the control socket's thread.
            if request is GetStatus {
                return GetStatus.reply(StatusBuilder.report(daemonState.snapshot, at: MonotonicClock.now()))
            }
            return await daemonState.control.execute(request, as: .root)
        }
        backend.topics.append(StatusFeed(daemonState: daemonState).topic)
        return backend
    }

    func run() async throws {
        var backend = backend
        backend.operations = daemonState.control.operations
        backend.routes = daemonState.snapshot.jobs.flatMap(\.routes)
        backend.topics += daemonState.snapshot.jobs.flatMap(\.topics)
        backend.pages = Features.all.reduce(into: [:]) { $0[$1.name] = $1.pages }
        await withDiscardingTaskGroup { [backend] group in
            group.addTask { await server.run(backend) }
            group.addTask { await access.run() }
            group.addTask {
                for await addresses in daemonState.releasedAddresses.values() { server.setReleasedAddresses(addresses) }
            }
            await cancelWhenGracefulShutdown { await listeners.run() }
            await server.stop()
            group.cancelAll()
        }
    }
}

extension DashboardService: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.self) { await listeners.apply($0) }] }
}
