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

/// Reads the node's site folder, on a thread of its own.
///
/// As long as nobody has published in the cluster, the node serves what is in it: it is read at the start, and while nothing is
/// but the page that comes with Bramble is served again and again, for whoever plugs a Pi in and copies a site onto it has no one to
/// tell. When a person asks for it, what has changed in the folder is published on all nodes. What was served before goes on being served until the new release is whole.
///
/// One thread does it all, for as long as the daemon runs: each new one would get memory of its own from the C library, and
/// what it gives back is for no other.
final class FolderPublisher: Service {
    private struct PendingWork {
        var directory: String
        var needsImport = true
        /// Whether a person has asked, and not the start of the daemon.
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

    /// How many releases of a folder are kept that nobody has published.
    private static let maxUnpublishedReleases = 9
    /// How often is looked at most whether a copy is finished, and how long nothing may have changed then.
    private static let maxCopyChecks = 12
    private static let copyCheckInterval = Duration.seconds(5)

    /// `listed`: the releases that were on the list when the node ran last.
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

    /// Publishes what has changed in this directory, as a person has asked.
    func publish(_ directory: String) {
        inbox.withLock {
            $0.directory = directory
            ($0.needsImport, $0.isUserRequest) = (true, true)
        }
        wakeUp.signal()
    }

    /// Publishes what came in by a command. Who names a folder gets it published as it is; but if it's the site folder, that is
    /// what its next reload is compared with.
    func publish(_ site: ImportedSite, _ request: PublishOptions, reportProgress: @Sendable (PublishProgress) -> Bool)
        -> PublishOutcome
    {
        cluster.publish(
            site, request, isSiteFolder: request.isFolder || request.path == siteFolder, reportProgress: reportProgress)
    }

    /// Shows a command what is in releases.
    func compare(_ request: ComparisonRequest, on channel: UnixChannel) {
        ReleaseComparisonHandler(cluster: cluster).respond(request, on: channel, siteFolder: siteFolder)
    }

    private var siteFolder: String { RealPath.resolve(inbox.withLock { $0.directory }) }

    /// Nobody waits for the thread at the end. It stops at the next file; but a dying card may hold a read for minutes, and a
    /// store that is left at any instant is whole.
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
                // What a person asked for is tried until it is done.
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

    /// Reads the directory if that is asked for or worth another trial. Answers when the next trial may be; nil if nothing
    /// is missing, or if people still see the release before it: whoever changes a site then says so.
    private func importIfNeeded(
        _ directory: String, needsImport: Bool, isUserRequest: Bool, _ retry: FolderImportRetry?
    ) -> FolderImportRetry? {
        guard isUserRequest || !releaseManager.isPublished else { return nil }
        let isServing = daemonState.snapshot.site != nil
        guard !isServing || retry != nil else {
            return importFolder(directory, isUserRequest: isUserRequest, given: nil)
        }
        // Looked at before, so that nothing is written for a site that can't be, and no change in between is missed.
        var snapshot = scan(at: directory)
        if !needsImport, let retry {
            guard retry.shouldRetry(given: snapshot, at: MonotonicClock.now()) else { return retry }
            guard isServing || waitForCopy(to: directory, &snapshot) else { return retry }
        }
        return importFolder(directory, isUserRequest: isUserRequest, given: snapshot, after: retry)
    }

    /// Whether nobody has a site yet, neither in the cluster nor on this node.
    private var servesWelcomePage: Bool {
        guard !releaseManager.isPublished, let served = daemonState.snapshot.site.flatMap({ ReleaseID($0.release) })
        else { return false }
        return (try? releaseManager.store.manifest(served)).map(PackagedSite.isEntireContent) ?? false
    }

    /// Takes up what somebody has copied into the folder of a cluster that has no site yet. Answers how to go on watching, and when to
    /// try again what has failed.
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

    /// Whether the first page of a folder is another than the one that comes with Bramble. What can't be read is one, too: people are
    /// told of it when it is to be served.
    private func hasCustomIndexPage(_ directory: String) -> Bool {
        guard let manifest = try? releaseManager.store.importAndSave(directory, while: shouldContinue).manifest else {
            return true
        }
        return !PackagedSite.matchesIndexPage(manifest)
    }

    /// Somebody may just be copying a site: half of it should not be the first that people see. False if there is something else to do.
    private func waitForCopy(to directory: String, _ snapshot: inout FolderImportRetry.Snapshot) -> Bool {
        for _ in 0..<Self.maxCopyChecks {
            if wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.copyCheckInterval)) { return false }
            let next = scan(at: directory)
            defer { snapshot = next }
            if next.survey == snapshot.survey { return true }
        }
        // A file that never stops changing, such as a log, is no reason to show nothing.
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
        // What an earlier release lacked is still missing after a trial that failed.
        guard isUnfinished || daemonState.snapshot.site == nil || (failure != nil && earlier != nil) else { return nil }
        var latest = snapshot ?? scan(at: directory)
        latest.freeBytes = Directory.freeBytes(in: releaseManager.store.path) ?? 0
        return FolderImportRetry(after: failure, given: latest, earlier: earlier, at: MonotonicClock.now())
    }

    private var shouldContinue: @Sendable () -> Bool { { [self] in !inbox.withLock { $0.isStopping } } }

    // MARK: - While nobody has published

    /// Serves what is in the folder, on this node.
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

    // MARK: - When a person asks for it

    /// Publishes what has changed in the folder since it was last published or read.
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

    // MARK: - What people are told

    private func logImportProblems(of leftOut: SkipSummary, _ warnings: [ImportWarning], in directory: String) {
        for (list, level) in [(leftOut.problems, Logger.Level.warning), (leftOut.ignored, .notice)] {
            for file in list.files { logger.log(level: level, "left out of the site: \(directory)/\(file)") }
            let more = list.count - list.files.count
            if more > 0 { logger.log(level: level, "left out of the site: \(more) more, for similar reasons") }
        }
        for warning in warnings { logger.warning("\(warning)") }
    }

    /// A directory that cannot become a release leaves the release before it in service, if there is one.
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
