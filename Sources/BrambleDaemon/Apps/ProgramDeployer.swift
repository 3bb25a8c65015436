internal import Balancing
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Has the system run the programs that were published for apps: the same release on all nodes, brought in on one after the other.
final class ProgramDeployer: ThreadService {
    private struct State {
        /// What the cluster has, by app.
        var releases: [String: ReleaseID] = [:]
        /// The apps of which this node doesn't have the newest release yet: what runs goes on.
        var awaitingRelease: Set<String> = []
        var hasReleaseList = false
        var apps: [Configuration.App] = []
        var isStopping = false
    }

    let threadName = "bramble-programs"
    private let healthMonitor: AppHealthMonitor
    private let dataDirectory: String
    private let store: ObjectStore
    private let mailbox: Mailbox
    private let logger: Logger
    private let state = Mutex(State())
    private let wakeUp: EventFD

    /// Between two looks while something is under way, and between two words to the system that something else is to run.
    private static let intervals = (look: Duration.milliseconds(250), reminder: Duration.seconds(1))

    init(
        _ configuration: Configuration, healthMonitor: AppHealthMonitor, dataDirectory: String, store: ObjectStore,
        mailbox: Mailbox,
        logger: Logger
    ) throws(SystemError) {
        (self.healthMonitor, self.dataDirectory, self.store) = (healthMonitor, dataDirectory, store)
        (self.mailbox, self.logger) = (mailbox, logger)
        wakeUp = try EventFD()
        state.withLock { $0.apps = configuration.apps }
    }

    /// The cluster has these programs, and no others.
    func apply(_ programs: [HostedSite]) {
        updateState { state in
            (state.hasReleaseList, state.releases, state.awaitingRelease) = (true, [:], [])
            for program in programs {
                guard let app = AppSite.app(of: program.host) else { continue }
                state.releases[app] = program.release?.edition.release
                if program.release == nil || program.isStale { state.awaitingRelease.insert(app) }
            }
        }
    }

    /// The settings have these apps from now on.
    func apply(_ apps: [Configuration.App]) { updateState { $0.apps = apps } }

    /// A node must not wait for a disk that doesn't answer any more.
    func run() async throws { try await runThread(stopTimeout: .seconds(3)) }

    func requestStop() { updateState { $0.isStopping = true } }

    private func updateState(_ body: (inout State) -> Void) {
        state.withLock { body(&$0) }
        wakeUp.signal()
    }

    private func programDirectory(_ app: String) -> ProgramDirectory {
        ProgramDirectory(app, in: dataDirectory, store: store)
    }

    func threadMain() {
        var updates: [String: RollingUpdate] = [:]
        // Releases that this node has taken back for all: nobody is to go back to them.
        var rolledBack: [String: ReleaseID] = [:]
        var retriggeredAt = MonotonicClock.now()
        for app in ProgramDirectory.installedApps(in: dataDirectory) {
            updates[app] = RollingUpdate(current: programDirectory(app).lastKnownGood)
        }
        reportPrograms(updates)
        while true {
            wakeUp.clear()
            let state = state.withLock { $0 }
            if state.isStopping { return }
            // Until the node knows what the cluster has, what ran before goes on.
            for app in Set(updates.keys).union(state.releases.keys)
            where state.hasReleaseList && !state.awaitingRelease.contains(app) {
                var update = updates[app] ?? RollingUpdate(current: nil)
                if let release = reconcile(app, &update, state) { rolledBack[app] = release }
                updates[app] = update
                if let release = rolledBack[app], state.releases[app] != release {
                    remove(release, of: app)
                    rolledBack[app] = nil
                }
            }
            reportPrograms(updates)
            let outOfSync = updates.keys.filter { !programDirectory($0).isInSync }
            if !outOfSync.isEmpty, MonotonicClock.now() >= retriggeredAt.advanced(by: Self.intervals.reminder) {
                retriggeredAt = MonotonicClock.now()
                for app in outOfSync { programDirectory(app).retrigger() }
            }
            for app in updates.keys where state.releases[app] == nil && !outOfSync.contains(app) {
                if let update = updates[app], update.current == nil, !update.isBusy { updates[app] = nil }
            }
            let isBusy = !outOfSync.isEmpty || updates.values.contains(where: \.isBusy)
            let deadline = isBusy ? MonotonicClock.now().advanced(by: Self.intervals.look) : Instant(nanoseconds: .max)
            _ = wakeUp.wait(until: deadline)
        }
    }

    private func reportPrograms(_ updates: [String: RollingUpdate]) {
        healthMonitor.reportPrograms(
            updates.map { app, update in
                ProgramReport(
                    app: app, release: update.current?.prefix ?? 0, failedRelease: update.lastRejected?.prefix ?? 0)
            }.sorted { $0.app < $1.app })
    }

    /// Does what is next for an app's program, until there is nothing to do now.
    /// - Returns: a release that all nodes leave because of this one.
    private func reconcile(_ app: String, _ update: inout RollingUpdate, _ state: State) -> ReleaseID? {
        let directory = programDirectory(app)
        var rolledBack: ReleaseID?
        // A program without a port can't be asked for anything.
        let settings = state.apps.first { $0.name == app }
        let desired = settings == nil ? nil : state.releases[app]
        while true {
            var inputs = healthMonitor.updateInputs(of: app, desired: desired)
            inputs.isStarted = directory.isStarted
            if let settings {
                inputs.startTimeout = settings.startTimeout
                inputs.hasStaleEnvironment =
                    update.current.map { !directory.isConfigured($0, Self.environment(settings)) } ?? false
            }
            guard let step = update.nextStep(inputs, at: MonotonicClock.now()) else { return rolledBack }
            do throws(ProgramDirectory.Failure) {
                switch step {
                case .unpack(let release):
                    try directory.unpack(release)
                    update.didUnpack(release, at: MonotonicClock.now())
                case .drain: healthMonitor.setUpdating(app, true)
                case .start(let release):
                    if update.current == nil, !directory.isStarted, let port = settings?.port, isPortInUse(port) {
                        throw ProgramDirectory.Failure(
                            description: "another program listens on port \(port). Stop it first")
                    }
                    try start(release, directory, settings)
                case .commit(let release):
                    healthMonitor.setUpdating(app, false)
                    try directory.markKnownGood(release)
                    logger.notice("the program of \(app) is release \(release.short) on this node")
                case .rollBack(let release, let previous):
                    if release == desired {
                        logger.error(
                            "release \(release.short) of \(app) doesn't answer on this node, so it's taken back")
                        rolledBack = rollBackCluster(release, of: app, to: previous)
                    }
                    if let previous { try start(previous, directory, settings) } else { directory.uninstall() }
                    if previous == nil { healthMonitor.setUpdating(app, false) }
                case .uninstall:
                    directory.uninstall()
                    healthMonitor.setUpdating(app, false)
                    logger.notice("the program of \(app) runs no more on this node")
                }
            } catch {
                logger.error("the program of \(app) can't be changed on this node: \(error)")
                guard let desired, update.lastRejected != desired, desired != update.current else { return rolledBack }
                update.reject(desired)
                healthMonitor.setUpdating(app, false)
                // A full card says nothing about the release: the others may run it.
                if case .unpack = step, !error.isReleaseAtFault, !healthMonitor.remoteUpstreams(of: app).isEmpty {
                    continue
                }
                rolledBack = rollBackCluster(desired, of: app, to: update.current)
            }
        }
    }

    private static func environment(_ settings: Configuration.App) -> [(String, String)] {
        [("PORT", "\(settings.port)"), ("APP", settings.name)]
            + (settings.memoryLimit.map { [("MEMORY", "\($0)")] } ?? [])
    }

    private func start(
        _ release: ReleaseID, _ directory: ProgramDirectory, _ settings: Configuration.App?
    ) throws(ProgramDirectory.Failure) {
        guard let settings else { return }
        healthMonitor.resetHealthySince(of: directory.app)
        try directory.start(release, environment: Self.environment(settings))
    }

    /// Whether a program listens there that isn't ours. One that was removed a moment ago may take a while to end.
    private func isPortInUse(_ port: UInt16) -> Bool {
        let deadline = MonotonicClock.now().advanced(by: .seconds(12))
        while UpstreamHealthCheck(port: port, path: "").runBlocking() == nil {
            if MonotonicClock.now() >= deadline || state.withLock({ $0.isStopping }) { return true }
            usleep(250_000)
        }
        return false
    }

    /// Has all nodes leave a release that is no good here, unless it is good somewhere: then something is wrong with this node.
    /// - Returns: the release if they do.
    private func rollBackCluster(_ release: ReleaseID, of app: String, to previous: ReleaseID?) -> ReleaseID? {
        guard !healthMonitor.isRunningElsewhere(release, of: app), let host = AppSite.host(of: app) else { return nil }
        mailbox.post(
            .updateSite { site, now in
                guard let previous else { return site.removeSite(of: host, at: now) ?? [] }
                return site.rollBack(from: release, to: previous, of: host, at: now)
            })
        return previous == nil ? nil : release
    }

    private func remove(_ release: ReleaseID, of app: String) {
        guard let host = AppSite.host(of: app) else { return }
        mailbox.post(.updateSite { $0.remove(release, of: host, at: $1) ?? [] })
    }
}
