internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import UnixSignals
internal import Wire

/// Coalesces requests to reload the configuration, and reads and validates the file.
final class ConfigurationReloader: Sendable {
    private let file: ConfigurationFile
    /// The values in effect: from the last accepted file if a setting is reloadable, otherwise from startup.
    private let running: Mutex<Configuration>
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
        running = Mutex(current)
        (requests, requestContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Requests a reload, which `ReloadService` performs.
    func requestReload() { requestContinuation.yield() }

    /// The result of reading the file again.
    enum Outcome {
        /// The file is valid: the configuration to apply, how the file differs from the running values, and any
        /// warnings. Settings that need a restart keep their running values in that configuration.
        case accepted(Configuration, [SettingChange], warnings: [ConfigurationProblem])
        /// The file is invalid, so the previous configuration still applies.
        case rejected([ConfigurationProblem])
    }

    /// Reads the file and adopts its reloadable settings. An invalid file changes nothing.
    func read() -> Outcome {
        let readResult = file.read()
        guard let configuration = readResult.configuration else { return .rejected(readResult.problems) }
        // A node that got its key by pairing needs none in the file.
        let needsKey = running.withLock { $0.cluster.sealingKeys != nil } || !configuration.cluster.allowsPairing
        guard configuration.cluster.sealingKeys != nil || !needsKey else { return .rejected([keyRemovedProblem]) }
        threshold.set(configuration.log.level)
        saveLastGood(readResult.text)
        return running.withLock { running in
            let changes = running.changes(to: configuration)
            running = running.withReloadableSettings(of: configuration)
            return .accepted(running, changes, warnings: readResult.problems)
        }
    }

    /// Keeps a copy of the valid file, which the next start uses if the file is invalid by then.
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

/// Reloads the configuration on SIGHUP or a control request, and passes it to the subscribers in their order.
struct ReloadService: Service {
    let reloader: ConfigurationReloader
    let subscribers: [any SettingsSubscriber]
    let daemonState: DaemonState
    let logger: Logger

    func run() async throws {
        let (reloader, requests) = (reloader, reloader.requests)
        let hangups = await UnixSignalsSequence(trapping: .sighup)
        await withDiscardingTaskGroup { group in
            group.addTask { for await _ in hangups.cancelOnGracefulShutdown() { reloader.requestReload() } }
            group.addTask { for await _ in requests.cancelOnGracefulShutdown() { await reload() } }
        }
    }

    private func reload() async {
        Systemd.notify(.reloading)
        defer { Systemd.notify(.ready) }
        switch reloader.read() {
        case .rejected(let problems):
            for problem in problems { logger.error("\(problem)") }
            logger.error("the old settings still apply")
            daemonState.recordConfiguration(problems: problems, isRejected: true)
        case .accepted(let configuration, let changes, let warnings):
            let subscriptions = subscribers.flatMap(\.subscriptions)
            for subscription in subscriptions where subscription.isUrgent { await subscription.apply(configuration) }
            for warning in warnings { logger.warning("\(warning)") }
            for change in changes { logger.notice("\(change)") }
            daemonState.recordConfiguration(problems: warnings, isRejected: false)
            for subscription in subscriptions where !subscription.isUrgent { await subscription.apply(configuration) }
        }
    }
}
