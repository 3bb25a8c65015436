internal import Balancing
internal import Containers
internal import FeatureKit
internal import Glibc
internal import HomeRecords
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import ReverseProxy
internal import Settings
internal import Synchronization
internal import Wire

/// Deploys the published programs of apps on this node, as a rolling update: all nodes get the same release and
/// the same environment, one node at a time.
///
/// It only executes steps. `RollingUpdate` chooses them, `ProgramDirectory` has the files that tell systemd what to run,
/// and `AppHealthMonitor` drains the copy and says whether it answers. Its thread starts with the first app or program.
final class ProgramDeployer: Job {
    private struct State {
        /// The cluster's current release of each app.
        var releases: [String: ReleaseID] = [:]
        /// The apps whose newest release has not reached this node yet. Their running program is left alone.
        var awaitingRelease: Set<String> = []
        var hasReleaseList = false
        var apps: [Configuration.App] = []
        var isStopping = false
        /// Wakes the thread; nil until that starts.
        var wakeUp: EventFD?
    }

    private let healthMonitor: AppHealthMonitor
    private let containers: ContainerJob?
    private let dataDirectory: String
    private let store: ObjectStore
    private let changes: any NodeChanges
    private let logger: Logger
    private let state = Mutex(State())
    /// Whether there has been an app or a program.
    private let isNeeded = LatestValue(false)
    /// The environment that each program had before its last drain, for a rollback.
    private let previousEnvironments = Mutex<[String: ProgramEnvironment]>([:])

    /// The polling interval during an update.
    private static let pollInterval = Duration.milliseconds(250)
    /// How often systemd is triggered again while it has not applied a request.
    private static let retriggerInterval = Duration.seconds(1)

    init(_ context: any FeatureContext, healthMonitor: AppHealthMonitor) {
        let configuration = context.node.view.configuration
        (self.healthMonitor, dataDirectory) = (healthMonitor, configuration.node.dataDirectory)
        (store, changes, logger) = (context.sites.store, context.changes, context.logger)
        containers = context.jobs.first(ContainerJob.self)
        setApps(configuration.programs)
        for app in ProgramDirectory.installedApps(in: dataDirectory) {
            healthMonitor.setProgramPort(programDirectory(app).environment?.port, of: app)
            isNeeded.publish(true)
        }
    }

    /// Replaces the list of the cluster's published programs. Sites and the programs of tunnels are ignored.
    func setPrograms(_ programs: [HostedSite]) {
        updateState { state in
            (state.hasReleaseList, state.releases, state.awaitingRelease) = (true, [:], [])
            for program in programs {
                guard let app = AppSite.app(of: program.host), !app.contains(".") else { continue }
                state.releases[app] = program.release?.edition.release
                if program.release == nil || program.isStale { state.awaitingRelease.insert(app) }
            }
        }
    }

    /// Replaces the list of configured apps.
    func setApps(_ apps: [Configuration.App]) { updateState { $0.apps = apps } }

    var stopStage: StopStage { .afterNode }

    func run() async throws {
        guard await isNeeded.values().contains(true) else { return }
        let wakeUp = try EventFD()
        state.withLock { $0.wakeUp = wakeUp }
        try await NamedThread<Void>.runOnDisk(name: "bramble-programs") {
            self.threadMain(wakeUp)
        } stop: {
            // This ends when the job is cancelled.
            for await _ in isNeeded.values() {}
            updateState { $0.isStopping = true }
        }
    }

    private func updateState(_ body: (inout State) -> Void) {
        let state = state.withLock { state in
            body(&state)
            return state
        }
        if !state.apps.isEmpty || !state.releases.isEmpty { isNeeded.publish(true) }
        state.wakeUp?.signal()
    }

    private func programDirectory(_ app: String) -> ProgramDirectory {
        ProgramDirectory(app, in: dataDirectory, store: store)
    }

    private func threadMain(_ wakeUp: EventFD) {
        var updates: [String: RollingUpdate] = [:]
        // Releases that this node has rolled back cluster-wide. They are removed from the release list, so that nobody
        // returns to them.
        var rolledBack: [String: ReleaseID] = [:]
        // The apps whose image is being packed.
        var packing = Set<String>()
        var retriggeredAt = MonotonicClock.now()
        for app in ProgramDirectory.installedApps(in: dataDirectory) {
            updates[app] = RollingUpdate(current: programDirectory(app).lastKnownGood)
        }
        reportPrograms(updates)
        for app in updates.keys where (try? programDirectory(app).repair()) == true {
            logger.warning("a file of the program of \(app) was damaged on this node, and is repaired")
        }
        while true {
            wakeUp.clear()
            let state = state.withLock { $0 }
            if state.isStopping { return }
            // Until the cluster's releases are known, the programs from before the restart keep running.
            packing = []
            for app in Set(updates.keys).union(state.releases.keys) where state.hasReleaseList {
                var update = updates[app] ?? RollingUpdate(current: nil)
                // A restart that has begun is finished, because the next release may take long to arrive.
                guard !state.awaitingRelease.contains(app) || update.isOutOfService else {
                    healthMonitor.releaseLock(of: app, for: .rollout)
                    continue
                }
                if let release = reconcile(app, &update, state, packing: &packing) { rolledBack[app] = release }
                updates[app] = update
                if let release = rolledBack[app], state.releases[app] != release {
                    removeFromReleaseList(release, of: app)
                    rolledBack[app] = nil
                }
            }
            reportPrograms(updates)
            let outOfSync = updates.keys.filter { !programDirectory($0).isInSync }
            if !outOfSync.isEmpty, MonotonicClock.now() >= retriggeredAt.advanced(by: Self.retriggerInterval) {
                retriggeredAt = MonotonicClock.now()
                for app in outOfSync { programDirectory(app).retrigger() }
            }
            for app in updates.keys where state.releases[app] == nil && !outOfSync.contains(app) {
                if let update = updates[app], update.current == nil, !update.isBusy { updates[app] = nil }
            }
            let isBusy = !outOfSync.isEmpty || !packing.isEmpty || updates.values.contains(where: \.isBusy)
            let nextPoll = MonotonicClock.now().advanced(by: Self.pollInterval)
            // A retry stays overdue while its app awaits a release.
            let nextRetry = updates.values.compactMap(\.retryAt).min() ?? Instant(nanoseconds: .max)
            _ = wakeUp.wait(until: isBusy ? nextPoll : max(nextPoll, nextRetry))
        }
    }

    private func reportPrograms(_ updates: [String: RollingUpdate]) {
        healthMonitor.reportPrograms(
            updates.map { app, update in
                var report = ProgramReport(
                    app: app, release: update.current?.prefix ?? 0, failedRelease: update.lastRejected?.prefix ?? 0)
                report.restart = update.restart
                return report
            }.sorted { $0.app < $1.app })
    }

    /// Executes the steps of an app's update until none is due.
    /// - Returns: The release that this node has rolled back cluster-wide, if any.
    private func reconcile(_ app: String, _ update: inout RollingUpdate, _ state: State, packing: inout Set<String>)
        -> ReleaseID?
    {
        let directory = programDirectory(app)
        var rolledBack: ReleaseID?
        // A program without app settings has no port, so it is not run.
        let settings = state.apps.first { $0.name == app }
        let desired = settings.flatMap { settings in
            guard let release = state.releases[app] else {
                return state.awaitingRelease.contains(app) ? update.current : nil
            }
            return containers?.isAllowed(release, for: settings) == false ? update.current : release
        }
        func environment(for release: ReleaseID?) -> ProgramEnvironment? {
            settings.map { containers?.environment(of: $0, for: release, in: directory) ?? ProgramEnvironment($0) }
        }
        defer { if !update.needsLock { healthMonitor.releaseLock(of: app, for: .rollout) } }
        while true {
            let isStarted = directory.isStarted
            // Until systemd has stopped the old program, that one passes the checks.
            if update.isOutOfService, !isStarted { healthMonitor.resetHealthySince(of: app) }
            var inputs = healthMonitor.rollingUpdateInputs(of: app, desired: desired)
            inputs.isStarted = isStarted
            inputs.lacksLock = !(update.needsLock && healthMonitor.acquireLock(of: app, for: .rollout))
            if let settings, let environment = environment(for: update.current) {
                (inputs.startTimeout, inputs.environment) = (settings.startTimeout, environment)
                inputs.hasStaleEnvironment = update.current.map { !directory.isConfigured($0, environment) } ?? false
            }
            guard let step = update.nextStep(inputs, at: MonotonicClock.now()) else { return rolledBack }
            do throws(ProgramDirectory.Failure) {
                switch step {
                case .unpack(let release):
                    guard try isImageReady(release) else {
                        packing.insert(app)
                        return rolledBack
                    }
                    try directory.unpack(release)
                    update.didUnpack(release, at: MonotonicClock.now())
                case .drain:
                    previousEnvironments.withLock { $0[app] = directory.environment }
                    healthMonitor.setUpdating(app, true)
                case .start(let release):
                    if release != update.current { containers?.clearStartFailure(of: app) }
                    let environment = environment(for: release)
                    let isPortNew =
                        update.current == nil ? !directory.isStarted : directory.environment?.port != environment?.port
                    if isPortNew, let port = environment?.port, isPortInUse(port) {
                        throw ProgramDirectory.Failure(
                            description: "another program listens on port \(port). Stop it first", isPortInUse: true)
                    }
                    try start(release, directory, environment)
                case .commit(let release):
                    healthMonitor.setUpdating(app, false)
                    try directory.markKnownGood(release)
                    logger.notice("the program of \(app) is release \(release.short) on this node")
                case .rollBack(let release, let previous):
                    // A start is also abandoned when it is outdated.
                    let hasFailed = update.lastRejected == release || update.restart == .failed
                    if hasFailed, settings?.container.isEnabled == true { containers?.reportStartFailure(of: app) }
                    if release == previous {
                        logger.error(
                            "\(app) doesn't answer with its new settings on this node, so it gets the old ones")
                    } else if release == desired {
                        logger.error(
                            "release \(release.short) of \(app) doesn't answer on this node, so it's taken back")
                        rolledBack = rollBackCluster(release, of: app, to: previous)
                    }
                    if let previous {
                        try start(
                            previous, directory, previousEnvironments.withLock { $0[app] } ?? environment(for: previous)
                        )
                    } else {
                        uninstall(directory)
                    }
                case .uninstall:
                    containers?.clearStartFailure(of: app)
                    uninstall(directory)
                    logger.notice("the program of \(app) runs no more on this node")
                }
            } catch {
                logger.error("the program of \(app) can't be changed on this node: \(error)")
                if case .start(let release) = step, release == update.current {
                    update.rejectEnvironment()
                    healthMonitor.setUpdating(app, false)
                    continue
                }
                // A local fault such as a full disk is no reason to roll back the other nodes and homes.
                if case .unpack(let release) = step, release != update.current, !error.isReleaseAtFault {
                    update.postpone(release, at: MonotonicClock.now())
                    continue
                }
                if case .start(let release) = step, !error.isPortInUse {
                    update.postpone(release, at: MonotonicClock.now())
                    healthMonitor.setUpdating(app, false)
                    continue
                }
                guard let desired, desired != update.current else { return rolledBack }
                // A postponed release is `lastRejected` too, and its retry may show that it is invalid.
                guard update.lastRejected != desired || step == .unpack(desired) else { return rolledBack }
                update.reject(desired)
                healthMonitor.setUpdating(app, false)
                let rejected = rollBackCluster(desired, of: app, to: update.current)
                // After a local fault the release stays listed, for another try.
                if error.isReleaseAtFault { rolledBack = rejected }
            }
        }
    }

    /// Packing takes minutes, so it runs elsewhere, and doesn't delay the updates of other apps.
    private func isImageReady(_ release: ReleaseID) throws(ProgramDirectory.Failure) -> Bool {
        do throws(ImageFailure) { return try containers?.isReady(release) ?? true } catch {
            throw ProgramDirectory.Failure(description: error.description)
        }
    }

    private func start(
        _ release: ReleaseID, _ directory: ProgramDirectory, _ environment: ProgramEnvironment?
    ) throws(ProgramDirectory.Failure) {
        guard let environment else { return }
        healthMonitor.resetHealthySince(of: directory.app)
        try directory.start(release, environment: environment)
        healthMonitor.setProgramPort(environment.port, of: directory.app)
    }

    private func uninstall(_ directory: ProgramDirectory) {
        directory.uninstall()
        healthMonitor.setProgramPort(nil, of: directory.app)
        healthMonitor.setUpdating(directory.app, false)
    }

    /// Whether another program listens on the port. Waits up to 12 seconds, because a program that was just removed may
    /// still be exiting.
    private func isPortInUse(_ port: UInt16) -> Bool {
        let deadline = MonotonicClock.now().advanced(by: .seconds(12))
        while UpstreamHealthCheck(port: port, path: "").runBlocking() == nil {
            if MonotonicClock.now() >= deadline || state.withLock({ $0.isStopping }) { return true }
            usleep(250_000)
        }
        return false
    }

    /// Rolls back a failed release on all nodes, unless another node runs it, in which case the fault is local. Without
    /// a `previous` release, the program is removed.
    /// - Returns: `release` if the cluster returns to `previous`, otherwise nil.
    private func rollBackCluster(_ release: ReleaseID, of app: String, to previous: ReleaseID?) -> ReleaseID? {
        guard !healthMonitor.isRunningElsewhere(release, of: app), let host = AppSite.host(of: app) else { return nil }
        changes.postSiteChange { site, now in
            let actions = SiteRegisters.reject(release, of: host, isRemoval: previous == nil, in: &site, at: now)
            guard let previous else { return actions + (site.removeSite(of: host, at: now) ?? []) }
            return actions + site.rollBack(from: release, to: previous, of: host, at: now)
        }
        return previous == nil ? nil : release
    }

    private func removeFromReleaseList(_ release: ReleaseID, of app: String) {
        guard let host = AppSite.host(of: app) else { return }
        changes.postSiteChange { $0.remove(release, of: host, at: $1) ?? [] }
    }
}
