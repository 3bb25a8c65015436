internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import Wire

/// Imports the node's site folder, on its own thread.
///
/// Until something is published in the cluster, the node serves the folder. The folder is imported at startup, and
/// watched while only the welcome page is served, so that copying a site onto a new Pi needs no command. On request,
/// changes in the folder are published on all nodes. The previous release is served until the new one is complete.
///
/// One long-lived thread does all imports: each new thread would get its own malloc arena, whose freed memory other
/// threads cannot reuse.
final class FolderPublisher: Service {
    private struct PendingWork {
        var directory: String
        var needsImport = true
        /// Whether a user has requested the import, as opposed to daemon startup.
        var isUserRequest = false
        var isStopping = false
    }

    private let inbox: Mutex<PendingWork>
    private let wakeUp: EventFD
    private let previouslyListed: [ReleaseID]
    private let releaseManager: ReleaseManager
    private let cluster: ClusterPublisher
    private let daemonState: DaemonState
    private let logger: Logger

    /// The number of earlier, unpublished releases of the folder to keep.
    private static let maxUnpublishedReleases = 9
    /// The maximum number of checks for a copy to finish, and how long the folder must stay unchanged between two
    /// checks.
    private static let maxCopyChecks = 12
    private static let copyCheckInterval = Duration.seconds(5)

    /// - Parameter listed: The releases that were on the release list when the node last ran.
    init(
        directory: String, listed: [ReleaseID], releaseManager: ReleaseManager, cluster: ClusterPublisher,
        daemonState: DaemonState,
        logger: Logger
    ) throws(SystemError) {
        inbox = Mutex(PendingWork(directory: directory))
        wakeUp = try EventFD()
        previouslyListed = listed
        self.releaseManager = releaseManager
        self.cluster = cluster
        self.daemonState = daemonState
        self.logger = logger
    }

    /// Queues a user's request to publish the changes in `directory`.
    func publish(_ directory: String) {
        inbox.withLock {
            $0.directory = directory
            ($0.needsImport, $0.isUserRequest) = (true, true)
        }
        wakeUp.signal()
    }

    /// Publishes a site from the publish socket or an upload, as it is. If the site came from the site folder, it
    /// becomes the baseline for the next reload.
    func publish(_ site: ImportedSite, _ request: PublishOptions, reportProgress: @Sendable (PublishProgress) -> Bool)
        -> PublishOutcome
    {
        cluster.publish(
            site, request, isSiteFolder: request.isFolder || request.path == siteFolder, reportProgress: reportProgress)
    }

    /// Sends a release diff or checkout to a command.
    func compare(_ request: ComparisonRequest, on channel: UnixChannel) {
        ReleaseComparisonHandler(cluster: cluster).respond(request, on: channel, siteFolder: siteFolder)
    }

    private var siteFolder: String { RealPath.resolve(inbox.withLock { $0.directory }) }

    /// Shutdown does not wait for the thread. It stops at the next file, but a failing SD card can block a read for
    /// minutes, and the store is crash-safe.
    func run() async throws {
        _ = try NamedThread(name: "bramble-import") { self.runImportLoop() }
        try? await gracefulShutdown()
        inbox.withLock { $0.isStopping = true }
        wakeUp.signal()
    }

    private func runImportLoop() {
        if let lost = releaseManager.restoreActiveRelease() {
            _ = releaseManager.scanForMissingObjects()
            cluster.reportLost(lost)
        }
        do {
            let poller = try Poller()
            try poller.add(wakeUp.descriptor, token: .init(0))
            var retry: FolderImportRetry?
            var isUserRequest = false
            var debouncer: FolderChangeDebouncer?
            while true {
                wakeUp.clear()
                let pending = inbox.withLock { inbox in
                    defer { (inbox.needsImport, inbox.isUserRequest) = (false, false) }
                    return inbox
                }
                if pending.isStopping { return }
                // A user's request is retried until it succeeds.
                isUserRequest = pending.isUserRequest || isUserRequest && retry != nil
                if pending.needsImport || retry != nil {
                    retry = importIfNeeded(
                        pending.directory, needsImport: pending.needsImport, isUserRequest: isUserRequest, retry)
                    debouncer = retry == nil && servesWelcomePage ? debouncer ?? FolderChangeDebouncer() : nil
                }
                if let current = debouncer { (debouncer, retry) = checkForNewSite(pending.directory, current) }
                let delay = retry?.scanInterval ?? debouncer?.scanInterval
                _ = try poller.wait(until: delay.map { MonotonicClock.now().advanced(by: $0) })
            }
        } catch {
            logger.error("the site's directory is no longer read: \(error)")
        }
    }

    /// Imports the directory if that was requested or a retry is due.
    /// - Returns: The retry state; nil if the import was complete, or if it failed while an earlier release is still
    ///   served. In that case the user has to ask again.
    private func importIfNeeded(
        _ directory: String, needsImport: Bool, isUserRequest: Bool, _ retry: FolderImportRetry?
    ) -> FolderImportRetry? {
        guard isUserRequest || !releaseManager.isPublished else { return nil }
        let isServing = daemonState.snapshot.site != nil
        guard !isServing || retry != nil else {
            return importFolder(directory, isUserRequest: isUserRequest, given: nil)
        }
        // Scan first, so that nothing is written for an invalid site and no change during the import is missed.
        var snapshot = scan(at: directory)
        if !needsImport, let retry {
            guard retry.shouldRetry(given: snapshot, at: MonotonicClock.now()) else { return retry }
            guard isServing || waitForCopy(to: directory, &snapshot) else { return retry }
        }
        return importFolder(directory, isUserRequest: isUserRequest, given: snapshot, after: retry)
    }

    /// Whether only the welcome page is served, because neither the cluster nor this node has a site yet.
    private var servesWelcomePage: Bool {
        guard !releaseManager.isPublished, let served = daemonState.snapshot.site.flatMap({ ReleaseID($0.release) })
        else { return false }
        return (try? releaseManager.store.manifest(served)).map(PackagedSite.isEntireContent) ?? false
    }

    /// Imports a site that has been copied into the folder of a cluster without a site. Returns the debouncer (nil to
    /// stop watching) and the retry state.
    private func checkForNewSite(_ directory: String, _ previous: FolderChangeDebouncer) -> (
        FolderChangeDebouncer?, FolderImportRetry?
    ) {
        var debouncer = previous
        let snapshot = scan(at: directory)
        if case .success(let survey) = snapshot.survey,
            debouncer.recordScan(survey, after: snapshot.duration, at: MonotonicClock.now()), survey.hasIndexPage,
            hasCustomIndexPage(directory)
        {
            logger.notice("there is a new site in \(directory)")
            let retry = importFolder(directory, isUserRequest: false, given: snapshot)
            return (servesWelcomePage ? debouncer : nil, retry)
        }
        return (servesWelcomePage ? debouncer : nil, nil)
    }

    /// Whether the folder's index page differs from the welcome page. Also true if the import fails, so that serving
    /// the folder reports the error.
    private func hasCustomIndexPage(_ directory: String) -> Bool {
        guard let manifest = try? releaseManager.store.importAndSave(directory, while: shouldContinue).manifest else {
            return true
        }
        return !PackagedSite.matchesIndexPage(manifest)
    }

    /// Waits until the folder stops changing, so that the first site served is not half copied. Returns false if new
    /// work interrupts the wait.
    private func waitForCopy(to directory: String, _ snapshot: inout FolderImportRetry.Snapshot) -> Bool {
        for _ in 0..<Self.maxCopyChecks {
            if wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.copyCheckInterval)) { return false }
            let next = scan(at: directory)
            defer { snapshot = next }
            if next.survey == snapshot.survey { return true }
        }
        // A file that never stops changing, such as a log, must not block the site forever.
        return true
    }

    private func scan(at directory: String) -> FolderImportRetry.Snapshot {
        let startedAt = MonotonicClock.now()
        let survey = Result { () throws(ImportError) in
            try SiteScan(of: directory, servedFrom: releaseManager.store.path)
        }
        return FolderImportRetry.Snapshot(
            survey: survey, freeBytes: Directory.freeBytes(in: releaseManager.store.path) ?? 0,
            duration: startedAt.duration(to: MonotonicClock.now()))
    }

    /// Imports the folder, then serves or publishes it. Returns the retry state; nil if no retry is needed.
    private func importFolder(
        _ directory: String, isUserRequest: Bool, given snapshot: FolderImportRetry.Snapshot?,
        after earlier: FolderImportRetry? = nil
    ) -> FolderImportRetry? {
        var failure: ImportError?
        var isUnfinished = false
        do throws(ImportError) {
            _ = try snapshot?.survey.get()
            let isServing = daemonState.snapshot.site != nil
            let leftOut =
                try isUserRequest && isServing ? publishFolder(directory) : serveFolder(directory, isUserRequest)
            isUnfinished = leftOut.hasChangingFiles
        } catch .cancelled {
            return nil
        } catch {
            reportFailure(error)
            failure = error
        }
        // After a failed retry, the files that the earlier import lacked are still missing.
        guard isUnfinished || daemonState.snapshot.site == nil || (failure != nil && earlier != nil) else { return nil }
        var latest = snapshot ?? scan(at: directory)
        latest.freeBytes = Directory.freeBytes(in: releaseManager.store.path) ?? 0
        return FolderImportRetry(after: failure, given: latest, earlier: earlier, at: MonotonicClock.now())
    }

    private var shouldContinue: @Sendable () -> Bool { { [self] in !inbox.withLock { $0.isStopping } } }

    // MARK: - Before the first publish

    /// Imports the folder and serves it on this node.
    private func serveFolder(_ directory: String, _ isUserRequest: Bool) throws(ImportError) -> SkipSummary {
        let listed = daemonState.snapshot.node?.site.allReleases.map(\.edition.release) ?? previouslyListed
        var loaded: ReleaseManager.LoadedRelease?
        let result = try releaseManager.store.importAndActivate(
            directory, keepingPrevious: Self.maxUnpublishedReleases, and: listed, while: shouldContinue
        ) { manifest throws(StoreError) in loaded = try releaseManager.load(manifest) }
        logImportProblems(of: result.skippedFiles, result.warnings, in: directory)
        var isServed = false
        do throws(StoreError) {
            if let loaded { isServed = try releaseManager.serveLocalSite(loaded, leftOut: result.skippedFiles) }
        } catch {
            throw .store(error)
        }
        cluster.offerLocalSite(result.manifest)
        if isServed {
            let files = HumanFormat.count(result.manifest.files.count, "file")
            logger.notice("serving release \(result.release.short): \(files) (\(result.changes))")
        }
        if isUserRequest, !PackagedSite.isEntireContent(of: result.manifest) {
            cluster.publish(result.manifest, origin: PublishOrigin.describe(directory))
        }
        return result.skippedFiles
    }

    // MARK: - Publishing on request

    /// Publishes the folder if it has changed since it was last published or imported.
    private func publishFolder(_ directory: String) throws(ImportError) -> SkipSummary {
        let imported = try releaseManager.store.importAndSave(directory, while: shouldContinue)
        let id = imported.manifest.id
        releaseManager.pin(id)
        logImportProblems(of: imported.skippedFiles, imported.warnings, in: directory)
        releaseManager.recordLeftOut(imported.skippedFiles, of: id)
        let report = daemonState.snapshot.node?.site
        let current = daemonState.snapshot.site.flatMap { ReleaseID($0.release) }
        if id == current || id == report?.folderRelease || PackagedSite.isEntireContent(of: imported.manifest) {
            daemonState.update { $0.siteWarning = nil }
            if id == current { cluster.setFolderBaseline(id) }
            let hint = "To publish it all the same, run `bramble publish`"
            logger.notice("nothing has changed in \(directory) since it was last published. \(hint)")
            return imported.skippedFiles
        }
        if let reason = cluster.folderRejectionReason(for: imported.manifest) {
            let advice = reason.replacing("use --force", with: "run `bramble publish --force`")
            let problem = "\(directory) isn't published: \(advice)"
            logger.error("\(problem)")
            daemonState.update { $0.siteWarning = problem }
            return imported.skippedFiles
        }
        daemonState.update { $0.siteWarning = nil }
        cluster.setFolderBaseline(id)
        cluster.publish(imported.manifest, origin: PublishOrigin.describe(directory))
        return imported.skippedFiles
    }

    // MARK: - Reporting

    private func logImportProblems(of leftOut: SkipSummary, _ warnings: [ImportWarning], in directory: String) {
        for (list, level) in [(leftOut.problems, Logger.Level.warning), (leftOut.ignored, .notice)] {
            for file in list.files { logger.log(level: level, "left out of the site: \(directory)/\(file)") }
            let more = list.count - list.files.count
            if more > 0 { logger.log(level: level, "left out of the site: \(more) more, for similar reasons") }
        }
        for warning in warnings { logger.warning("\(warning)") }
    }

    /// Reports a failed import. The previous release, if any, stays in service.
    private func reportFailure(_ error: ImportError) {
        let isServing = daemonState.snapshot.site != nil
        var problem = error.message(isServing: isServing)
        if case .store(.noSpace) = error, let advice = releaseManager.freeSpaceAdvice() { problem += " " + advice }
        guard isServing || daemonState.snapshot.siteProblem != problem else { return }
        logger.error("\(problem)")
        if isServing {
            daemonState.update { $0.siteWarning = problem }
        } else {
            releaseManager.markUnavailable(problem)
        }
    }
}

extension FolderPublisher: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.site.directory) { self.publish($0) }]
    }
}
