internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ServiceLifecycle
internal import Settings
internal import WebServer
internal import Wire

/// Runs while the daemon can't start: serves a page with the error, shows it on the lights and waits for a retry.
struct FallbackMode {
    let startupError: StartupError
    let file: ConfigurationFile
    let logger: Logger

    /// Runs until the retry condition is met or the daemon is told to stop.
    func run(stopSignals: StopSignalHandler) async throws {
        let problems = startupError.problems
        let configuration = startupError.configuration
        let text = startupError.problems.joined(separator: "\n")
        let site = ServedSite()
        site.markUnavailable(reason: text)
        let daemonState = DaemonState()
        daemonState.apply(configuration)
        let retryMonitor = StartupRetryMonitor(startupError, file: file)
        let endpoints = NodeEndpoints(
            nodeName: configuration.node.name, isTrustedClient: { daemonState.snapshot.trustedClients.contains($0) },
            isClockSet: { WallClock.isSynchronized }, health: { (false, text) }, isLeader: { false },
            isBackup: { false },
            metrics: { "" }, overview: { ClusterOverview(warnings: problems) },
            status: { NodeEndpointProvider.json(StatusBuilder.notRunningReport(problems, configuration)) })
        Systemd.notify(.ready, .status(text))
        // Reset the watchdog interval, which the preceding shutdown may have extended.
        if let interval = Systemd.watchdogInterval() { Systemd.notify(.watchdogInterval(interval), .watchdog) }
        var httpOnly = configuration
        httpOnly.https.isEnabled = false
        let web = WebService(httpOnly, site: site, endpoints: endpoints, daemonState: daemonState, logger: logger)
        var lifecycleLogger = logger
        lifecycleLogger.logLevel = .warning
        // An invalid file falls back to the default socket path. If another daemon has the socket, it keeps it.
        let control = FallbackControlService(configuration, problems: problems)
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: (control.map { [.named($0)] } ?? []) + [
                    .named(web),
                    .named(FallbackNetworkService(daemonState: daemonState)),
                    .named(
                        FallbackLightsService(
                            configuration: configuration, daemonState: daemonState, logger: logger)),
                    .named(retryMonitor, onSuccess: .gracefullyShutdownGroup),
                ],
                logger: lifecycleLogger))
        try await stopSignals.run(group)
    }
}

/// Waits until the configuration file changes or the retry delay of a `StartupError` has passed.
struct StartupRetryMonitor: Service {
    private let retry: StartupError.RetryCondition
    private let initialReadResult: Configuration.LoadResult
    private let file: ConfigurationFile

    /// How often the configuration file is read.
    private static let pollInterval = Duration.seconds(2)

    /// Compares with the file as it was when the error occurred, because it may have changed since.
    init(_ startupError: StartupError, file: ConfigurationFile) {
        retry = startupError.retry
        initialReadResult = startupError.readResult ?? file.read()
        self.file = file
    }

    func run() async throws {
        let deadline = MonotonicClock.now().advanced(by: retryDelay)
        do {
            try await cancelWhenGracefulShutdown {
                while MonotonicClock.now() < deadline, self.file.read() == self.initialReadResult {
                    try await Task.sleep(for: min(Self.pollInterval, self.retryDelay))
                    Systemd.notify(.watchdog)
                }
            }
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

/// Keeps the list of local networks current in fallback mode, so that clients in them may see the error.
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

/// Shows the "cannot serve" signal on the lights in fallback mode.
private struct FallbackLightsService: Service {
    let configuration: Configuration
    let daemonState: DaemonState
    let logger: Logger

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
