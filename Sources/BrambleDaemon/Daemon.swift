internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Wire

/// The daemon: everything that `bramble run` does.
///
/// What is wrong with a node's configuration or surroundings must never become a loop of restarts, which nobody sees
/// from outside. A node that cannot start stays up, serves a page that says what is wrong, shows it on the lights, and
/// starts as soon as the reason is gone.
public enum Daemon {
    /// Runs until it is told to stop. Without a path, the configuration is looked for where it usually lies.
    public static func run(configurationPath: String?) async throws {
        MallocTuning.fixMmapThreshold()
        let file = ConfigurationFile(configurationPath)
        let threshold = LogThreshold()
        let writer = try LogWriter()
        defer { writer.finish() }
        let logger = Logger(label: "bramble") { _ in DaemonLogHandler(threshold: threshold, writer: writer) }
        // Whoever asks for a reload before there is anything to reload, or while the daemon waits, must not end it.
        signal(SIGHUP, SIG_IGN)
        logger.notice("bramble \(Version.current) starts")
        while true {
            do {
                let bootstrap = try Bootstrap(file, threshold: threshold, logger: logger)
                try await bootstrap.run()
                logger.notice("bramble has stopped")
                return
            } catch let startupError as StartupError {
                for problem in startupError.problems { logger.error("\(problem)") }
                logger.notice(
                    "this node can't join its cluster until this is fixed; its page and `bramble status` show why")
                let fallback = FallbackMode(startupError, file: file, logger: logger)
                guard try await fallback.run() else {
                    Systemd.notify(.stopping)
                    return
                }
                logger.notice("trying again")
            }
        }
    }
}

/// Why the daemon cannot do its work for now.
struct StartupError: Error, Sendable {
    /// What is wrong and what to do, a text for each problem.
    var problems: [String]
    /// What is worth waiting for.
    var retry: RetryCondition
    /// Where the page that tells of it is served, where the daemon can be asked, and the lights that show it: as far as
    /// the file could be read.
    var configuration: Configuration
    /// What the configuration file said when the obstacle was met; nil if that is not known.
    var readResult: Configuration.LoadResult?

    /// What may take the obstacle away.
    enum RetryCondition: Sendable {
        /// Another text in the configuration file.
        case onConfigChange
        /// Something outside, which is looked at again after a while.
        case afterDelay(Duration)
    }

    /// An obstacle that a configuration file is.
    init(_ readResult: Configuration.LoadResult) {
        problems = readResult.problems.map(\.description)
        retry = .onConfigChange
        self.readResult = readResult
        configuration = readResult.partial ?? Configuration(nodeName: ConfigurationFile.hostName)
    }

    /// An obstacle to a good configuration, as this reading of its file gave it.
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
