internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Settings

/// The daemon's entry point: everything that `bramble run` does.
///
/// A bad configuration or environment must never cause a restart loop, which is invisible from outside. A node that
/// can't start stays up in `FallbackMode`, shows the problem on a page and on the lights, and starts once it is fixed.
public enum Daemon {
    /// Runs the daemon until it is told to stop. With a nil path, the default configuration locations are searched.
    public static func run(configurationPath: String?) async throws {
        MallocTuning.fixMmapThreshold()
        let file = ConfigurationFile(configurationPath)
        let threshold = LogThreshold()
        let writer = try LogWriter()
        defer { writer.finish() }
        let logger = Logger(label: "bramble") { _ in DaemonLogHandler(threshold: threshold, writer: writer) }
        // SIGHUP must not kill the daemon before the reload service runs, or in fallback mode.
        signal(SIGHUP, SIG_IGN)
        logger.notice("bramble \(Version.full) starts")
        let stopSignals = StopSignalHandler()
        while await !stopSignals.isStopRequested {
            do {
                let bootstrap = try Bootstrap(file, threshold: threshold, logger: logger)
                guard try await bootstrap.run(logHistory: writer.history, stopSignals: stopSignals) else {
                    return logger.notice("bramble has stopped")
                }
                // The shutdown has extended the watchdog interval.
                if let interval = Systemd.watchdogInterval() { Systemd.notify(.watchdog, .watchdogInterval(interval)) }
            } catch let startupError as StartupError {
                for problem in startupError.problems { logger.error("\(problem)") }
                logger.notice(
                    "this node can't join its cluster until this is fixed; its page and `bramble status` show why")
                try await FallbackMode(startupError: startupError, file: file, logger: logger).run(
                    stopSignals: stopSignals)
                if await !stopSignals.isStopRequested { logger.notice("trying again") }
            }
        }
        Systemd.notify(.stopping)
    }
}

/// An error that keeps the daemon from running for now, and sends it into `FallbackMode`.
struct StartupError: Error, Sendable {
    /// One message per problem, saying what is wrong and how to fix it.
    var problems: [String]
    /// When to try starting again.
    var retry: RetryCondition
    /// As much of the configuration as could be read. Fallback mode uses its HTTP port, control socket and lights.
    var configuration: Configuration
    /// The configuration file as it was read when the error occurred; nil if unknown.
    var readResult: Configuration.LoadResult?

    /// The condition for another attempt to start.
    enum RetryCondition: Sendable {
        /// Retry when the configuration file changes.
        case onConfigChange
        /// Retry after a delay, because the cause is external.
        case afterDelay(Duration)
    }

    /// Creates an error for an invalid configuration file.
    init(_ readResult: Configuration.LoadResult) {
        problems = readResult.problems.map(\.description)
        retry = .onConfigChange
        self.readResult = readResult
        configuration = readResult.partial ?? Configuration(nodeName: ConfigurationFile.hostName)
    }

    /// Creates an error that occurred although the configuration file was parsed successfully.
    init(
        _ problem: String, retry: RetryCondition, in configuration: Configuration,
        readResult: Configuration.LoadResult? = nil
    ) {
        self.readResult = readResult
        problems = [problem]
        self.retry = retry
        self.configuration = configuration
    }
}
