internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import UnixSignals
internal import WebServer
internal import Wire

/// What a daemon does that cannot start: it serves a page that says why, shows it on the lights, and looks again.
struct FallbackMode {
    private let startupError: StartupError
    private let file: ConfigurationFile
    private let logger: Logger

    init(_ startupError: StartupError, file: ConfigurationFile, logger: Logger) {
        self.startupError = startupError
        self.file = file
        self.logger = logger
    }

    /// Waits.
    /// - Returns: true when it is worth trying again, false when the daemon was told to stop.
    func run() async throws -> Bool {
        let problems = startupError.problems
        let configuration = startupError.configuration
        let text = startupError.problems.joined(separator: "\n")
        let site = ServedSite()
        site.markUnavailable(reason: text)
        let daemonState = DaemonState()
        daemonState.update { $0.trustedClients.apply(configuration) }
        let retryMonitor = StartupRetryMonitor(startupError, file: file)
        let endpoints = NodeEndpoints(
            nodeName: configuration.node.name, isTrustedClient: { daemonState.snapshot.trustedClients.contains($0) },
            isClockSet: { WallClock.isSynchronized }, health: { (false, text) }, isLeader: { false },
            isBackup: { false },
            metrics: { "" }, warnings: { problems },
            status: { NodeEndpointProvider.json(StatusBuilder.notRunningReport(problems, configuration)) })
        Systemd.notify(.ready, .status(text))
        // Who ended before may have asked for more time.
        if let interval = Systemd.watchdogInterval() { Systemd.notify(.watchdogInterval(interval), .watchdog) }
        let web = WebService(
            configuration.http, site: site, endpoints: endpoints, daemonState: daemonState, logger: logger)
        var lifecycleLogger = logger
        lifecycleLogger.logLevel = .warning
        // With a file that is no good, at the usual place; where another daemon is, that one stays.
        let control = FallbackControlService(configuration, problems: problems)
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: (control.map { [.init(service: $0)] } ?? []) + [
                    .init(service: web),
                    .init(service: FallbackNetworkService(daemonState: daemonState)),
                    .init(service: FallbackLightsService(configuration, daemonState: daemonState, logger: logger)),
                    .init(service: retryMonitor, successTerminationBehavior: .gracefullyShutdownGroup),
                ],
                gracefulShutdownSignals: [.sigterm, .sigint], logger: lifecycleLogger))
        try await group.run()
        return retryMonitor.shouldRetry
    }
}

/// Watches for the obstacle to go away.
final class StartupRetryMonitor: Service {
    private let retry: StartupError.RetryCondition
    private let initialReadResult: Configuration.LoadResult
    private let file: ConfigurationFile
    private let retryFlag = Mutex(false)

    /// How often the file is looked at.
    private static let pollInterval = Duration.seconds(2)

    /// Starts from what the file said when the obstacle was met: it may have changed since.
    init(_ startupError: StartupError, file: ConfigurationFile) {
        retry = startupError.retry
        initialReadResult = startupError.readResult ?? file.read()
        self.file = file
    }

    /// Whether it is worth trying again.
    var shouldRetry: Bool { retryFlag.withLock { $0 } }

    func run() async throws {
        let deadline = MonotonicClock.now().advanced(by: retryDelay)
        do {
            try await cancelWhenGracefulShutdown {
                while MonotonicClock.now() < deadline, self.file.read() == self.initialReadResult {
                    try await Task.sleep(for: min(Self.pollInterval, self.retryDelay))
                    Systemd.notify(.watchdog)
                }
            }
            retryFlag.withLock { $0 = true }
        } catch is CancellationError {
            return
        }
    }

    private var retryDelay: Duration {
        switch retry {
        case .onConfigChange: .seconds(1 << 40)
        case .afterDelay(let delay): delay
        }
    }
}

/// Keeps up with the networks around a daemon that cannot start: people in them get to read the reason.
private struct FallbackNetworkService: Service {
    let daemonState: DaemonState

    func run() async throws {
        while !Task.isShuttingDownGracefully && !Task.isCancelled {
            if let interfaces = try? InterfaceList.current() {
                daemonState.update { $0.trustedClients.networks = TrustedClients.networks(of: interfaces) }
            }
            try? await cancelWhenGracefulShutdown { try await Task.sleep(for: .seconds(2)) }
        }
    }
}

/// The lights of a daemon that cannot start.
private struct FallbackLightsService: Service {
    private let configuration: Configuration
    private let daemonState: DaemonState
    private let logger: Logger

    init(_ configuration: Configuration, daemonState: DaemonState, logger: Logger) {
        self.configuration = configuration
        self.daemonState = daemonState
        self.logger = logger
    }

    func run() async throws {
        var lights = LightsDriver(
            configuration: configuration.lights, triggerFile: configuration.node.ledTriggerFile,
            daemonState: daemonState, logger: logger)
        lights.show(.cannotServe, at: MonotonicClock.now())
        defer { lights.stop() }
        while !Task.isShuttingDownGracefully && !Task.isCancelled {
            lights.update(at: MonotonicClock.now())
            try? await cancelWhenGracefulShutdown { try await Task.sleep(for: .milliseconds(100)) }
        }
    }
}
