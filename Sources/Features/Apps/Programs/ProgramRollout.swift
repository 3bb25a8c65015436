internal import AppData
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
internal import Wire

/// Executes the steps of one app's update on this node. Its methods block.
///
/// `RollingUpdate` chooses the steps, `ProgramDirectory` has the files that tell systemd what to run, and
/// `AppHealthMonitor` drains the copy and says whether it answers.
struct ProgramRollout {
    let directory: ProgramDirectory
    let healthMonitor: AppHealthMonitor
    let containers: ContainerJob?
    let startFailures: StartFailureRecorder?
    let data: DataJob?
    let changes: any NodeChanges
    let logger: Logger
    let isStopping: () -> Bool
    private(set) var update: RollingUpdate
    /// Whether it waits for its database, or for its image to be packed. That takes minutes, so it doesn't block other apps.
    private(set) var isWaiting = false
    /// The release that this node has rolled back cluster-wide. It is removed from the release list, so that nobody
    /// returns to it.
    private(set) var rolledBack: ReleaseID?
    /// The environment that the program had before its last drain, for a rollback.
    private(set) var previousEnvironment: ProgramEnvironment?

    private var app: String { directory.app }

    /// Executes the steps that are due.
    /// - Parameters:
    ///   - settings: Nil if there are none. The program then has no port, so it is not run.
    ///   - release: The cluster's current release, as far as this node has it.
    ///   - isAwaitingRelease: Whether the newest release has not reached this node yet.
    mutating func reconcile(_ settings: Configuration.App?, release: ReleaseID?, isAwaitingRelease: Bool) {
        isWaiting = false
        // A restart that has begun is finished, because the next release may take long to arrive.
        guard !isAwaitingRelease || update.isOutOfService else {
            return healthMonitor.releaseLock(of: app, for: .rollout)
        }
        var settings = settings
        let access = settings.flatMap { data?.access(of: $0) }
        if access == .elsewhere { settings = nil }
        // The owner's own variables win.
        settings?.environment.merge(access?.variables ?? [:]) { own, _ in own }
        if case .waiting(let variables) = access, release != nil, variables == nil || !update.isOutOfService {
            isWaiting = true
            return healthMonitor.releaseLock(of: app, for: .rollout)
        }
        let role = settings.flatMap { data?.role(of: $0) }
        // A node without the folder can't try a release, so it takes the one that has worked for the owner.
        let isUnproven =
            role?.isOwner == false
            && release.map { $0 != update.current && !healthMonitor.isRunningElsewhere($0, of: app) } == true
        defer { isWaiting = isWaiting || isUnproven }
        let desired = settings.flatMap { settings in
            guard let release else { return isAwaitingRelease ? update.current : nil }
            return isUnproven || containers?.isAllowed(release, for: settings) == false ? update.current : release
        }
        while !isWaiting, let step = nextStep(settings, desired: desired, role: role) {
            do throws(ProgramDirectory.Failure) { try execute(step, settings, desired: desired) } catch {
                logger.error("the program of \(app) can't be changed on this node: \(error)")
                guard recover(from: error, in: step, desired: desired) else { break }
            }
        }
        if !update.needsLock { healthMonitor.releaseLock(of: app, for: .rollout) }
        if let rolledBack, rolledBack != release, let host = AppSite.host(of: app) {
            changes.postSiteChange { $0.remove(rolledBack, of: host, at: $1) ?? [] }
            self.rolledBack = nil
        }
    }

    private func environment(_ settings: Configuration.App?, for release: ReleaseID?) -> ProgramEnvironment? {
        settings.map { containers?.environment(of: $0, for: release, in: directory) ?? ProgramEnvironment($0) }
    }

    private mutating func nextStep(_ settings: Configuration.App?, desired: ReleaseID?, role: FolderRole?)
        -> RollingUpdate.Step?
    {
        let isStarted = directory.isStarted
        // Until systemd has stopped the old program, that one passes the checks.
        if update.isOutOfService, !isStarted { healthMonitor.resetHealthySince(of: app) }
        var inputs = healthMonitor.rollingUpdateInputs(of: app, desired: desired)
        inputs.isStarted = isStarted
        inputs.lacksLock = role == nil && !(update.needsLock && healthMonitor.acquireLock(of: app, for: .rollout))
        if let role {
            inputs.nodesAhead = !role.isOwner && healthMonitor.isOwnerRestarting(app) ? 1 : 0
            // systemd doesn't start it here.
            if !role.isOwner, desired != nil, directory.current == desired { inputs.healthySince = .zero }
        }
        if let settings, let environment = environment(settings, for: update.current) {
            (inputs.startTimeout, inputs.environment) = (settings.startTimeout, environment)
            inputs.hasStaleEnvironment = update.current.map { !directory.isConfigured($0, environment) } ?? false
        }
        return update.nextStep(inputs, at: MonotonicClock.now())
    }

    private mutating func execute(_ step: RollingUpdate.Step, _ settings: Configuration.App?, desired: ReleaseID?)
        throws(ProgramDirectory.Failure)
    {
        switch step {
        case .unpack(let release):
            do throws(ImageFailure) { isWaiting = try containers?.isReady(release) == false } catch {
                throw ProgramDirectory.Failure(description: error.description)
            }
            if isWaiting { return }
            try directory.unpack(release)
            update.didUnpack(release, at: MonotonicClock.now())
        case .drain:
            previousEnvironment = directory.environment
            healthMonitor.setUpdating(app, true)
        case .start(let release):
            if release != update.current { startFailures?.clearFailure(of: app) }
            let environment = environment(settings, for: release)
            let isPortNew =
                update.current == nil ? !directory.isStarted : directory.environment?.port != environment?.port
            if isPortNew, let port = environment?.port, isPortInUse(port) {
                throw ProgramDirectory.Failure(
                    description: "another program listens on port \(port). Stop it first", isPortInUse: true)
            }
            try start(release, environment)
        case .commit(let release):
            healthMonitor.setUpdating(app, false)
            try directory.markKnownGood(release)
            logger.notice("the program of \(app) is release \(release.short) on this node")
        case .rollBack(let release, let previous):
            // A start is also abandoned when it is outdated.
            let hasFailed = update.lastRejected == release || update.restart == .failed
            if hasFailed, settings?.container.isEnabled == true {
                startFailures?.recordFailure(of: app, isNewRelease: release != previous)
            }
            if release == previous {
                logger.error("\(app) doesn't answer with its new settings on this node, so it gets the old ones")
            } else if release == desired {
                logger.error("release \(release.short) of \(app) doesn't answer on this node, so it's taken back")
                if rollBackCluster(release, to: previous) { rolledBack = release }
            }
            guard let previous else { return uninstall() }
            try start(previous, previousEnvironment ?? environment(settings, for: previous))
        case .uninstall:
            startFailures?.clearFailure(of: app)
            uninstall()
            logger.notice("the program of \(app) runs no more on this node")
        }
    }

    /// Tells the state machine about a failed step. Returns whether its next step may follow at once.
    private mutating func recover(
        from error: ProgramDirectory.Failure, in step: RollingUpdate.Step, desired: ReleaseID?
    )
        -> Bool
    {
        switch step {
        case .start(let release) where release == update.current:
            update.rejectEnvironment()
        // A local fault such as a full disk is no reason to roll back the other nodes and homes.
        case .unpack(let release) where release != update.current && !error.isReleaseAtFault:
            update.postpone(release, at: MonotonicClock.now())
            return true
        case .start(let release) where !error.isPortInUse:
            update.postpone(release, at: MonotonicClock.now())
        default:
            guard let desired, desired != update.current else { return false }
            // A postponed release is `lastRejected` too, and its retry may show that it is invalid.
            guard update.lastRejected != desired || step == .unpack(desired) else { return false }
            update.reject(desired)
            // After a local fault the release stays listed, for another try.
            if rollBackCluster(desired, to: update.current), error.isReleaseAtFault { rolledBack = desired }
        }
        healthMonitor.setUpdating(app, false)
        return true
    }

    private func start(_ release: ReleaseID, _ environment: ProgramEnvironment?) throws(ProgramDirectory.Failure) {
        guard let environment else { return }
        healthMonitor.resetHealthySince(of: app)
        try directory.start(release, environment: environment)
        healthMonitor.setProgramPort(environment.port, of: app)
    }

    private func uninstall() {
        directory.uninstall()
        healthMonitor.setProgramPort(nil, of: app)
        healthMonitor.setUpdating(app, false)
    }

    /// Whether another program listens on the port. Waits up to 12 seconds, because a program that was just removed may
    /// still be exiting.
    private func isPortInUse(_ port: UInt16) -> Bool {
        let deadline = MonotonicClock.now().advanced(by: .seconds(12))
        while UpstreamHealthCheck(port: port, path: "").runBlocking() == nil {
            if MonotonicClock.now() >= deadline || isStopping() { return true }
            usleep(250_000)
        }
        return false
    }

    /// Rolls back a failed release on all nodes, unless another node runs it, in which case the fault is local. Without
    /// a `previous` release, the program is removed.
    /// - Returns: Whether the cluster returns to `previous`.
    private func rollBackCluster(_ release: ReleaseID, to previous: ReleaseID?) -> Bool {
        guard !healthMonitor.isRunningElsewhere(release, of: app), let host = AppSite.host(of: app) else {
            return false
        }
        changes.postSiteChange { site, now in
            let actions = SiteRegisters.reject(release, of: host, isRemoval: previous == nil, in: &site, at: now)
            guard let previous else { return actions + (site.removeSite(of: host, at: now) ?? []) }
            return actions + site.rollBack(from: release, to: previous, of: host, at: now)
        }
        return previous != nil
    }
}
