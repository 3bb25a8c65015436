internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import UnixSignals
internal import WebServer
internal import Wire

/// Coalesces requests to reload the configuration, and reads and validates the file.
final class ConfigurationReloader: Sendable {
    private let file: ConfigurationFile
    private let current: Mutex<Configuration>
    private let files: NodeFiles
    private let threshold: LogThreshold
    private let logger: Logger
    let requests: AsyncStream<Void>
    private let requestContinuation: AsyncStream<Void>.Continuation

    init(
        _ file: ConfigurationFile, current: Configuration, files: NodeFiles, threshold: LogThreshold, logger: Logger
    ) {
        self.file = file
        self.files = files
        self.threshold = threshold
        self.logger = logger
        self.current = Mutex(current)
        (requests, requestContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Requests a reload, which `ReloadService` performs.
    func requestReload() { requestContinuation.yield() }

    /// The result of reading the file again.
    enum Outcome {
        /// The file is valid: the new configuration, its changes and any warnings.
        case accepted(Configuration, [SettingChange], warnings: [ConfigurationProblem])
        /// The file is invalid, so the previous configuration still applies.
        case rejected([ConfigurationProblem])
    }

    /// Reads the file and makes it the current configuration. An invalid file changes nothing.
    func read() -> Outcome {
        let readResult = file.read()
        guard let configuration = readResult.configuration else { return .rejected(readResult.problems) }
        // A node that got its key by pairing needs none in the file.
        let needsKey = current.withLock { $0.cluster.sealingKeys != nil } || !configuration.cluster.allowsPairing
        guard configuration.cluster.sealingKeys != nil || !needsKey else { return .rejected([keyRemovedProblem]) }
        threshold.set(configuration.log.level)
        saveLastGood(readResult.text)
        return current.withLock { current in
            let changes = current.changes(to: configuration)
            current = configuration
            return .accepted(configuration, changes, warnings: readResult.problems)
        }
    }

    private func saveLastGood(_ text: String?) {
        guard let text else { return }
        do throws(NodeFilesError) { try files.save(configuration: text) } catch { logger.warning("\(error)") }
    }

    private var keyRemovedProblem: ConfigurationProblem {
        ConfigurationProblem(
            file: file.path ?? "bramble.toml", path: "cluster.key",
            message: "the cluster key is gone; this node keeps using the old one and stays in its cluster",
            advice: "Put the line that `sudo bramble key show` prints back into [cluster]."
        )
    }
}

/// Reloads the configuration on SIGHUP or a control request, and applies the settings that can change at run time. It
/// also publishes the site directory again.
struct ReloadService: Service {
    private let reloader: ConfigurationReloader
    private let publisher: FolderPublisher
    private let site: ServedSite
    private let privatePages: PrivatePages
    private let apps: AppHealthMonitor
    private let programs: ProgramDeployer
    private let services: ServiceHealthMonitor
    private let names: MDNSService
    private let mailbox: Mailbox
    private let daemonState: DaemonState
    private let logger: Logger

    init(
        _ reloader: ConfigurationReloader, publisher: FolderPublisher, site: ServedSite, privatePages: PrivatePages,
        apps: AppHealthMonitor, programs: ProgramDeployer, services: ServiceHealthMonitor, names: MDNSService,
        mailbox: Mailbox,
        daemonState: DaemonState, logger: Logger
    ) {
        self.reloader = reloader
        self.publisher = publisher
        self.site = site
        (self.privatePages, self.apps, self.programs) = (privatePages, apps, programs)
        self.services = services
        self.names = names
        self.mailbox = mailbox
        self.daemonState = daemonState
        self.logger = logger
    }

    func run() async throws {
        let (reloader, requests) = (reloader, reloader.requests)
        let hangups = await UnixSignalsSequence(trapping: .sighup)
        await withDiscardingTaskGroup { group in
            group.addTask { for await _ in hangups.cancelOnGracefulShutdown() { reloader.requestReload() } }
            group.addTask { for await _ in requests.cancelOnGracefulShutdown() { reload() } }
        }
    }

    private func reload() {
        Systemd.notify(.reloading)
        defer { Systemd.notify(.ready) }
        switch reloader.read() {
        case .rejected(let problems):
            for problem in problems { logger.error("\(problem)") }
            logger.error("the old settings still apply")
            daemonState.recordConfiguration(problems: problems, isRejected: true)
        case .accepted(let configuration, let changes, let warnings):
            // Before any slow step, so that newly private pages are protected immediately.
            privatePages.setAreas(configuration.protect.map { PrivateArea($0) })
            for warning in warnings { logger.warning("\(warning)") }
            for change in changes { logger.notice("\(change)") }
            daemonState.recordConfiguration(problems: warnings, isRejected: false)
            daemonState.update { $0.trustedClients.apply(configuration) }
            if let sealingKeys = configuration.cluster.sealingKeys { mailbox.post(.setConfiguredKeys(sealingKeys)) }
            mailbox.post(.setPrivatePagesFingerprint(configuration.privatePagesFingerprint))
            mailbox.post(.setQuietHours(configuration.lights.quietHours))
            names.setLabel(configuration.floating.publishedName)
            site.applySettings(configuration)
            apps.apply(configuration)
            programs.apply(configuration.apps)
            services.apply(configuration.services)
            publisher.publish(configuration.site.directory)
        }
    }
}
