internal import AppData
internal import Balancing
internal import Containers
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Deploys the published programs of apps on this node, as a rolling update: all nodes get the same release and
/// the same environment, one node at a time.
///
/// It keeps one `ProgramRollout` for each app, and runs them in a `Worker` that starts with the first app or program.
final class ProgramDeployer: Job {
    private struct State {
        /// The cluster's current release of each app.
        var releases: [String: ReleaseID] = [:]
        /// The apps whose newest release has not reached this node yet. Their running program is left alone.
        var awaitingRelease: Set<String> = []
        var hasReleaseList = false
        var apps: [Configuration.App] = []
        var isStopping = false
        /// Wakes the worker; nil until that starts.
        var wakeUp: EventFD?
    }

    private let healthMonitor: AppHealthMonitor
    private let containers: ContainerJob?
    private let startFailures: StartFailureRecorder?
    private let data: DataJob?
    private let dataDirectory: String
    private let store: ObjectStore
    private let changes: any NodeChanges
    private let logger: Logger
    private let state = Mutex(State())
    /// Whether there has been an app or a program.
    private let isNeeded = LatestValue(false)

    /// The polling interval during an update.
    private static let pollInterval = Duration.milliseconds(250)
    /// How often systemd is triggered again while it has not applied a request.
    private static let retriggerInterval = Duration.seconds(1)

    init(_ context: any FeatureContext, healthMonitor: AppHealthMonitor) {
        let configuration = context.node.view.configuration
        (self.healthMonitor, dataDirectory) = (healthMonitor, configuration.node.dataDirectory)
        (store, changes, logger) = (context.sites.store, context.changes, context.logger)
        containers = context.jobs.first(ContainerJob.self)
        startFailures = context.jobs.first(StartFailureRecorder.self)
        data = context.jobs.first(DataJob.self)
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
        var rollouts: [String: ProgramRollout]?
        var retriggeredAt = MonotonicClock.now()
        let worker = try Worker(name: "bramble-programs", watching: wakeUp.descriptor) { [self] in
            var current = rollouts.take() ?? restoreRollouts()
            defer { rollouts = current }
            wakeUp.clear()
            return reconcile(&current, retriggeredAt: &retriggeredAt)
        }
        // This ends when the job is cancelled.
        for await _ in isNeeded.values() {}
        updateState { $0.isStopping = true }
        await worker.exitedOrAbandoned()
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

    private func makeRollout(of app: String, running release: ReleaseID?) -> ProgramRollout {
        ProgramRollout(
            directory: programDirectory(app), healthMonitor: healthMonitor, containers: containers,
            startFailures: startFailures, data: data, changes: changes, logger: logger,
            isStopping: { self.state.withLock { $0.isStopping } }, update: RollingUpdate(current: release))
    }

    private func restoreRollouts() -> [String: ProgramRollout] {
        var rollouts: [String: ProgramRollout] = [:]
        for app in ProgramDirectory.installedApps(in: dataDirectory) {
            rollouts[app] = makeRollout(of: app, running: programDirectory(app).lastKnownGood)
        }
        reportPrograms(rollouts)
        for app in rollouts.keys where (try? programDirectory(app).repair()) == true {
            logger.warning("a file of the program of \(app) was damaged on this node, and is repaired")
        }
        return rollouts
    }

    private func reconcile(_ rollouts: inout [String: ProgramRollout], retriggeredAt: inout Instant) -> Worker.Next {
        let state = state.withLock { $0 }
        if state.isStopping { return .stop }
        // Until the cluster's releases are known, the programs from before the restart keep running.
        for app in Set(rollouts.keys).union(state.releases.keys) where state.hasReleaseList {
            rollouts[app, default: makeRollout(of: app, running: nil)].reconcile(
                state.apps.first { $0.name == app }, release: state.releases[app],
                isAwaitingRelease: state.awaitingRelease.contains(app))
        }
        reportPrograms(rollouts)
        let outOfSync = rollouts.keys.filter { !programDirectory($0).isInSync }
        if !outOfSync.isEmpty, MonotonicClock.now() >= retriggeredAt.advanced(by: Self.retriggerInterval) {
            retriggeredAt = MonotonicClock.now()
            for app in outOfSync { programDirectory(app).retrigger() }
        }
        rollouts = rollouts.filter { app, rollout in
            state.releases[app] != nil || outOfSync.contains(app) || rollout.update.current != nil
                || rollout.update.isBusy
        }
        let isBusy = !outOfSync.isEmpty || rollouts.values.contains { $0.isWaiting || $0.update.isBusy }
        let nextPoll = MonotonicClock.now().advanced(by: Self.pollInterval)
        // A retry stays overdue while its app awaits a release.
        let nextRetry = rollouts.values.compactMap(\.update.retryAt).min() ?? Instant(nanoseconds: .max)
        return .wait(until: isBusy ? nextPoll : max(nextPoll, nextRetry))
    }

    private func reportPrograms(_ rollouts: [String: ProgramRollout]) {
        healthMonitor.reportPrograms(
            rollouts.mapValues(\.update).map { app, update in
                var report = ProgramReport(
                    app: app, release: update.current?.prefix ?? 0, failedRelease: update.lastRejected?.prefix ?? 0)
                report.restart = update.restart
                return report
            }.sorted { $0.app < $1.app })
    }
}
