internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import UnixSignals
internal import WebServer
internal import Wire

/// Collects the wishes to read the configuration anew, from wherever they come.
final class Reloader: Sendable {
    private let file: ConfigurationFile
    private let current: Mutex<Configuration>
    private let files: NodeFiles
    private let threshold: LogThreshold
    private let logger: Logger
    let wishes: AsyncStream<Void>
    private let wish: AsyncStream<Void>.Continuation

    init(
        _ file: ConfigurationFile, current: Configuration, files: NodeFiles, threshold: LogThreshold, logger: Logger
    ) {
        self.file = file
        self.files = files
        self.threshold = threshold
        self.logger = logger
        self.current = Mutex(current)
        (wishes, wish) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Asks for the configuration to be read anew.
    func reload() { wish.yield() }

    /// What came of reading the file anew.
    enum Outcome {
        /// The file is good: what changed, and what else to say about it.
        case accepted(Configuration, [SettingChange], warnings: [ConfigurationProblem])
        /// It is not; the configuration before stays in force.
        case refused([ConfigurationProblem])
    }

    /// Reads the file. A bad one changes nothing.
    func read() -> Outcome {
        let reading = file.read()
        guard let configuration = reading.configuration else { return .refused(reading.problems) }
        // A node that has paired needs none in the file.
        let needsKey = current.withLock { $0.cluster.sealingKeys != nil } || !configuration.cluster.pairing
        guard configuration.cluster.sealingKeys != nil || !needsKey else { return .refused([keyIsGone]) }
        threshold.set(configuration.log.level)
        keep(reading.text)
        return current.withLock { current in
            let changes = current.changes(to: configuration)
            current = configuration
            return .accepted(configuration, changes, warnings: reading.problems)
        }
    }

    private func keep(_ text: String?) {
        guard let text else { return }
        do throws(NodeFilesError) { try files.keep(configuration: text) } catch { logger.warning("\(error)") }
    }

    private var keyIsGone: ConfigurationProblem {
        ConfigurationProblem(
            file: file.path ?? "bramble.toml", path: "cluster.key",
            complaint: "the cluster key is gone; this node keeps using the old one and stays in its cluster",
            advice: "Put the line that `sudo bramble key show` prints back into [cluster]."
        )
    }
}

/// Reads the configuration anew when it is asked to, by SIGHUP or through the control socket, and applies what can
/// change in a running node. The site's directory is read anew too.
struct ReloadService: Service {
    private let reloader: Reloader
    private let publisher: SitePublisher
    private let site: ServedSite
    private let privatePages: PrivatePages
    private let apps: AppKeeper
    private let programs: ProgramKeeper
    private let services: ServiceKeeper
    private let names: NameService
    private let mailbox: Mailbox
    private let facts: Facts
    private let logger: Logger

    init(
        _ reloader: Reloader, publisher: SitePublisher, site: ServedSite, privatePages: PrivatePages,
        apps: AppKeeper, programs: ProgramKeeper, services: ServiceKeeper, names: NameService, mailbox: Mailbox,
        facts: Facts, logger: Logger
    ) {
        self.reloader = reloader
        self.publisher = publisher
        self.site = site
        (self.privatePages, self.apps, self.programs) = (privatePages, apps, programs)
        self.services = services
        self.names = names
        self.mailbox = mailbox
        self.facts = facts
        self.logger = logger
    }

    func run() async throws {
        let (reloader, wishes) = (reloader, reloader.wishes)
        let hangups = await UnixSignalsSequence(trapping: .sighup)
        await withDiscardingTaskGroup { group in
            group.addTask { for await _ in hangups.cancelOnGracefulShutdown() { reloader.reload() } }
            group.addTask { for await _ in wishes.cancelOnGracefulShutdown() { reload() } }
        }
    }

    private func reload() {
        Systemd.notify(.reloading)
        defer { Systemd.notify(.ready) }
        switch reloader.read() {
        case .refused(let problems):
            for problem in problems { logger.error("\(problem)") }
            logger.error("the old settings still apply")
            facts.note(problems: problems, isRefused: true)
        case .accepted(let configuration, let changes, let warnings):
            // Before all that takes time: a page that is to be private is so at once.
            privatePages.protect(configuration.protect.map { PrivateArea($0) })
            for warning in warnings { logger.warning("\(warning)") }
            for change in changes { logger.notice("\(change)") }
            facts.note(problems: warnings, isRefused: false)
            facts.update { $0.insiders.follow(configuration) }
            if let sealingKeys = configuration.cluster.sealingKeys { mailbox.post(.rotate(sealingKeys)) }
            mailbox.post(.privacy(configuration.privacy))
            mailbox.post(.keepQuiet(configuration.lights.quiet))
            names.rename(configuration.floating.publishedName)
            site.follow(configuration)
            apps.follow(configuration)
            programs.follow(configuration.apps)
            services.follow(configuration.services)
            publisher.publish(configuration.site.directory)
        }
    }
}
