internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Synchronization
internal import Wire

/// Keeps one tunnel's directory as it should be. The disk is touched on a short-lived thread, because unpacking a
/// program takes longer than a connector's lease.
final class ConnectorInstaller {
    private enum Goal: Equatable {
        case installed(ReleaseID?)
        case removed
    }

    /// What a job has done.
    private struct Outcome {
        var isEnabled = false
        var problem: String?
        /// Whether systemd has applied the request.
        var isInSync = false
    }

    private final class Job: Sendable {
        let goal: Goal
        let outcome = Mutex<Outcome?>(nil)

        init(_ goal: Goal) { self.goal = goal }
    }

    private let directory: ProgramDirectory
    private let logger: Logger
    private var job: Job?
    private var goal: Goal?
    private var attempts = 0
    /// When the next job is due; nil once the goal is reached.
    private var dueAt: Instant?

    /// Whether the directory exists, and systemd has been asked to run the supervisor.
    private(set) var isEnabled = false
    /// The latest release that is unpacked; nil if there is none.
    private(set) var release: ReleaseID?
    /// Whether the last attempt has failed. The previous release is still there.
    private(set) var hasFailed = false

    /// systemd misses changes while it starts another program. A machine without systemd isn't asked for ever.
    private static let retrigger = (interval: Duration.seconds(2), maxAttempts: 10)
    private static let retryInterval = Duration.seconds(60)

    init(_ directory: ProgramDirectory, logger: Logger) { (self.directory, self.logger) = (directory, logger) }

    /// Whether a new release is on its way.
    var isUnpacking: Bool {
        if case .installed(let wanted?) = goal { wanted != release && !hasFailed } else { false }
    }

    /// Whether the directory is gone.
    var isRemoved: Bool { goal == .removed && dueAt == nil }

    /// Works towards a directory with `wanted` unpacked. Other releases are deleted, except `running`.
    func install(_ wanted: ReleaseID?, keeping running: ReleaseID?, at now: Instant) {
        advance(to: .installed(wanted), keeping: [running, release].compactMap { $0 }, at: now)
    }

    /// Works towards removing the directory.
    func uninstall(at now: Instant) {
        advance(to: .removed, keeping: [], at: now)
        (isEnabled, release) = (false, nil)
    }

    private func advance(to newGoal: Goal, keeping kept: [ReleaseID], at now: Instant) {
        if let job {
            guard let outcome = job.outcome.withLock({ $0 }) else { return }
            self.job = nil
            record(outcome, of: job.goal, at: now)
        }
        if newGoal != goal { (goal, attempts, dueAt, hasFailed) = (newGoal, 0, now, false) }
        guard let dueAt, dueAt <= now else { return }
        let (job, directory, isRepeat) = (Job(newGoal), directory, attempts > 0)
        let thread = try? NamedThread(name: "bramble-tunnel") {
            let outcome = ConnectorInstaller.execute(job.goal, in: directory, keeping: kept, isRepeat: isRepeat)
            job.outcome.withLock { $0 = outcome }
        }
        if thread != nil { self.job = job }
    }

    private func record(_ outcome: Outcome, of goal: Goal, at now: Instant) {
        attempts += 1
        if let problem = outcome.problem, !hasFailed {
            logger.error("the connector of the tunnel \(directory.app) can't be installed on this node: \(problem)")
        }
        (isEnabled, hasFailed) = (outcome.isEnabled, outcome.problem != nil)
        if case .installed(let wanted?) = goal, !hasFailed { release = wanted }
        let isDone = outcome.isInSync || attempts >= Self.retrigger.maxAttempts
        dueAt =
            hasFailed ? now.advanced(by: Self.retryInterval) : isDone ? nil : now.advanced(by: Self.retrigger.interval)
    }

    private static func execute(
        _ goal: Goal, in directory: ProgramDirectory, keeping kept: [ReleaseID], isRepeat: Bool
    ) -> Outcome {
        var outcome = Outcome()
        do throws(ProgramDirectory.Failure) {
            switch goal {
            case .removed: directory.uninstall()
            case .installed(let release):
                try directory.enable()
                outcome.isEnabled = true
                guard let release else { break }
                directory.removeReleases(except: kept + [release])
                try directory.unpack(release, archives: [Processor.current.archiveName, AppSite.archiveName])
            }
        } catch {
            outcome.problem = error.description
        }
        outcome.isInSync = directory.isInSync
        if isRepeat, !outcome.isInSync { directory.retrigger() }
        return outcome
    }
}
