internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Creates and runs the daemon's services.
struct Bootstrap {
    private typealias ServiceEntry = ServiceGroupConfiguration.ServiceConfiguration

    private let daemonState = DaemonState()
    private let startup: StartupState
    private let file: ConfigurationFile
    private let threshold: LogThreshold
    private let logger: Logger

    init(_ file: ConfigurationFile, threshold: LogThreshold, logger: Logger) throws(StartupError) {
        startup = try StartupState(file, threshold: threshold, logger: logger)
        (self.file, self.threshold, self.logger) = (file, threshold, logger)
    }

    /// Runs all services until the daemon is told to stop. They stop in reverse order, so the node thread resigns
    /// before the web server finishes its requests.
    /// - Returns: Whether the daemon has to start again, for a setting that needs a restart.
    func run(logHistory: LogHistory, stopSignals: StopSignalHandler) async throws -> Bool {
        let shutdown = Shutdown(daemonState: daemonState)
        let services: [ServiceEntry]
        do { services = try await makeServices(logHistory: logHistory, shutdown: shutdown) } catch {
            throw retryError("\(error)")
        }
        // Some are only referenced weakly, and are used after they have stopped.
        defer { withExtendedLifetime(services) {} }
        let group = ServiceGroup(configuration: .init(services: services, logger: lifecycleLogger))
        do {
            try await stopSignals.run(group) { shutdown.startFinalStop() }
        } catch let error where shutdown.isFinal {
            // A stop was requested, so exit despite the error.
            logger.warning("some parts of bramble didn't stop properly: \(error)")
        } catch var startupError as StartupError {
            startupError.readResult = startupError.readResult ?? startup.readResult
            throw startupError
        } catch let error as ServiceGroupError {
            logger.error("\(error)")
            throw retryError(
                "a part of bramble has stopped unexpectedly, so all of it restarts in ten seconds. This is a bug in "
                    + "Bramble. Please report it, with the line before this one in the log")
        } catch let error where !(error is CancellationError) {
            // After any other error, the daemon stays up, reports it and retries.
            throw retryError("\(error)")
        }
        return shutdown.isPlannedRestart
    }

    /// Creates and connects the services, and returns them in the order in which they start.
    private func makeServices(logHistory: LogHistory, shutdown: Shutdown) async throws(SystemError) -> [ServiceEntry] {
        let (configuration, settings, daemonState) = (startup.configuration, startup.settings, daemonState)
        let (session, keys, files, store) = (startup.session, startup.keys, startup.files, startup.store)
        startup.publish(to: daemonState, logger: logger)
        let site = ServedSite()
        let savedSiteState = startup.records.bytes
        // Until the node has heard from its peers, it doesn't know whether its release is current.
        site.setSuspensionReason(SiteAccess.awaitingPeers.unavailableMessage)
        site.setHoldsRequests(true)
        let active = try? store.active
        let releaseManager = ReleaseManager(
            store, site: site, published: SiteReplication.servedRelease(from: savedSiteState, active: active),
            daemonState: daemonState, logger: logger)
        let mailbox = try Mailbox()
        let fileWriter = try NodeFileWriter(files, logger: logger) { daemonState.recovery?.report($0) }
        let accessLog = try AccessLog(configuration.http, daemonState: daemonState, logger: logger)
        let legacyHistory = savedSiteState == nil && startup.records.loss == nil ? try? store.history : nil
        let activator = try ReleaseActivator(
            releaseManager, legacyHistory: legacyHistory ?? [], mailbox: mailbox, logger: logger)
        let scrubber = try StoreScrubber(releaseManager, mailbox: mailbox, logger: logger)
        let clusterPublisher = ClusterPublisher(
            releaseManager: releaseManager, activator: activator, mailbox: mailbox, daemonState: daemonState)
        let folderPublisher = try FolderPublisher(
            directory: configuration.site.directory,
            previouslyListed: SiteReplication.listedReleases(in: savedSiteState),
            releaseManager: releaseManager,
            clusterPublisher: clusterPublisher, daemonState: daemonState, logger: logger)
        let apps = AppRouting(
            node: session.node, drainedApps: files.drainedApps, daemonState: daemonState, mailbox: mailbox,
            logger: logger)
        let publishPath = PublishSocket.path(forControlSocket: configuration.node.controlSocket)
        let publishServer = try PublishSocketServer(path: publishPath) { [logger] channel in
            PublishSession(
                channel: channel, store: store, publish: { folderPublisher.publish($0, $1, reportProgress: $2) },
                compare: { folderPublisher.compare($0, on: $1) },
                takeOver: { channel, line in
                    daemonState.snapshot.jobs.contains { $0.takeOver(channel, firstLine: line) }
                },
                translator: { NetlifyImport(of: $0, in: $1, daemonState) },
                freeSpaceAdvice: { releaseManager.freeSpaceAdvice() }, logger: logger)
        }
        let conditions = ConditionMonitor(daemonState: daemonState, mailbox: mailbox)
        let selfCheckLoop = try SelfCheckLoop(
            nodeName: configuration.node.name,
            probe: StoreProbe(store) { daemonState.snapshot.hardware?.readDisk() },
            conditions: conditions, daemonState: daemonState, mailbox: mailbox)
        logger.notice("node \(configuration.node.name) (\(session.node)), start \(session.bootCounter)")
        site.onSuspectedCorruption { scrubber.scheduleVerification($0, isBroken: $1) }
        let uploads = UploadService(store: store, site: site, daemonState: daemonState, logger: logger) {
            folderPublisher.publish($0, $1, reportProgress: $2)
        }
        var endpoints = NodeEndpointProvider(daemonState: daemonState, site: site).handlers
        endpoints.decideUpload = { uploads.decide($0) }
        let sharedFiles = SharedFiles(
            configuration, store: settings.store, files: files, daemonState: daemonState, logger: logger)
        await sharedFiles.apply(configuration, store: settings.store)
        let privatePages = PrivatePages()
        for subscription in site.subscriptions + privatePages.subscriptions { await subscription.apply(configuration) }
        let siteSettingsMonitor = SiteSettingsMonitor(
            privatePages: privatePages, site: site, store: store, daemonState: daemonState, logger: logger)
        let drain = DrainSwitch()
        let web = WebService(
            configuration, certificates: daemonState.certificateStore, accessLog: accessLog, site: site,
            endpoints: endpoints, daemonState: daemonState, drain: drain, privatePages: privatePages,
            apps: apps.registry, logger: logger)
        let dashboardReleases = DashboardReleases(
            uploads: uploads, comparisons: folderPublisher.comparisons, daemonState: daemonState, logger: logger)
        let dashboard = DashboardService(
            releases: dashboardReleases,
            access: AccessService(files: files, daemonState: daemonState, mailbox: mailbox, logger: logger),
            daemonState: daemonState, logger: logger)
        let reloader = ConfigurationReloader()
        // The reload that needs a restart also publishes the site folder.
        let restart = RestartTrigger(shutdown) {
            reloader.isReloading.load(ordering: .sequentiallyConsistent) || folderPublisher.isPublishing
        }
        let jobSettings = LateSubscriber()
        let settingsService = SettingsService(
            settings,
            subscribers: [
                // First, because it gives up a port that an app or the site gets.
                dashboard,
                privatePages, daemonState, threshold, mailbox, site, apps,
                // After `site`, whose aliases are certificate names, and before `web`, which uses these two.
                sharedFiles, accessLog, web, jobSettings,
            ],
            sharedFiles: sharedFiles, mailbox: mailbox, fileWriter: fileWriter, daemonState: daemonState,
            restart: restart, logger: logger)
        let fetcher = ReleaseFetcher(
            port: configuration.cluster.port, keys: keys.ring?.sealingKeys() ?? keys.sealingKeys, activator: activator,
            apps: apps.registry, mailbox: mailbox, daemonState: daemonState, logger: logger)
        fetcher.exchange.setSiteAcceptor { [weak web] in web?.serveRelayingPeer(on: $0) ?? false }
        let jobs = Jobs(
            JobContext(
                daemonState: daemonState, mailbox: mailbox, settings: settingsService, releaseManager: releaseManager,
                publisher: folderPublisher, scrubber: scrubber, site: site, drain: drain,
                siteMonitor: siteSettingsMonitor, apps: apps, files: files, fileWriter: fileWriter,
                logHistory: logHistory, logger: logger,
                serveLinkedHome: { [weak web] in web?.serveLinkedHome(on: $0) ?? false }))
        jobSettings.set(jobs)
        await sharedFiles.installCertificates()
        daemonState.recovery?.report(startup.repair)
        let fileWatcher = SharedFilesService(sharedFiles: sharedFiles, settings: settingsService)
        let reload = ReloadService(
            reloader: reloader, file: file, files: files, settings: settingsService, mailbox: mailbox,
            subscribers: [folderPublisher, fileWatcher], daemonState: daemonState, logger: logger)
        let settingsCommands = SettingsCommandService(
            settings: settingsService, daemonState: daemonState, shutdown: shutdown, logger: logger)
        let nodeThread = NodeThread(
            NodeSetup(
                configuration: configuration, nodeConfiguration: startup.nodeConfiguration, session: session,
                files: files, fileWriter: fileWriter, daemonState: daemonState, mailbox: mailbox,
                pairingSecret: keys.pairing?.identity.bytes ?? [],
                reloader: reloader, settings: settingsService, settingsCommands: settingsCommands,
                drain: drain, site: site,
                activator: activator,
                fetcher: fetcher, apps: apps,
                jobs: jobs,
                shutdown: shutdown,
                logger: logger))
        return [
            // Stops after the web server, so that it logs the last requests.
            .named(accessLog),
            .named(KeptAliveService(MemoryCleanup())),
            .named(KeptAliveService(siteSettingsMonitor)),
            .named(jobs.runner(stopping: .afterWebServer)),
            .named(web),
            .named(dashboard),
            .named(folderPublisher),
            .named(publishServer),
            .named(uploads),
            .named(fetcher),
            .named(activator),
            .named(scrubber),
            .named(fileWriter),
            .named(conditions),
            // Stops before `fileWriter`, which writes the last events.
            .named(jobs.runner(stopping: .afterNode)),
            .named(ReleasePortMonitor(daemonState: daemonState, mailbox: mailbox)),
            .named(selfCheckLoop),
            .named(KeptAliveService(fileWatcher)),
            .named(reload),
            // These two stop after `settingsService`, which ends the changes that they may be waiting for.
            .named(settingsCommands),
            .named(jobs.lateCallService),
            .named(settingsService),
            .named(nodeThread),
            .named(jobs.earlyCallService),
            .named(jobs.runner(stopping: .beforeNode)),
            .named(jobs.runner(stopping: .first)),
            .named(restart, onSuccess: .gracefullyShutdownGroup),
        ]
    }

    private func retryError(_ problem: String) -> StartupError {
        StartupError(
            problem, retry: .afterDelay(.seconds(10)), in: startup.configuration, readResult: startup.readResult)
    }

    /// A logger that hides ServiceLifecycle's routine messages, whose "services" would confuse users.
    private var lifecycleLogger: Logger {
        var filtered = logger
        filtered.logLevel = .warning
        return filtered
    }
}
