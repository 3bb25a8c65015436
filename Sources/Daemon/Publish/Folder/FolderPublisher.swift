internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import Wire

/// Schedules the imports of the node's site folder, and runs them in a `Worker` with `FolderImporter`.
///
/// Until something is published in the cluster, the node serves the folder. The folder is imported at startup, and
/// watched while only the welcome page is served, so that copying a site onto a new Pi needs no command. On request,
/// changes in the folder are published on all nodes. The previous release is served until the new one is complete.
final class FolderPublisher: Service {
    private struct PendingWork {
        var directory: String
        var needsImport = true
        /// Whether a user has requested the import, as opposed to daemon startup.
        var isUserRequest = false
        /// Whether the worker is working on a user's request.
        var isPublishing = false
        var isStopping = false
    }

    /// What the worker keeps between its steps.
    private struct ImportState {
        var hasRestored = false
        var retry: FolderImportRetry?
        var isUserRequest = false
        var debouncer: FolderChangeDebouncer?
    }

    private let inbox: Mutex<PendingWork>
    private let wakeUp: EventFD
    private let previouslyListed: [ReleaseID]
    private let releaseManager: ReleaseManager
    private let clusterPublisher: ClusterPublisher
    private let daemonState: DaemonState
    private let logger: Logger

    /// The maximum number of checks for a copy to finish, and how long the folder must stay unchanged between two
    /// checks.
    private static let maxCopyChecks = 12
    private static let copyCheckInterval = Duration.seconds(5)

    /// - Parameter previouslyListed: The releases that were on the release list when the node last ran.
    init(
        directory: String, previouslyListed: [ReleaseID], releaseManager: ReleaseManager,
        clusterPublisher: ClusterPublisher,
        daemonState: DaemonState,
        logger: Logger
    ) throws(SystemError) {
        inbox = Mutex(PendingWork(directory: directory))
        wakeUp = try EventFD()
        self.previouslyListed = previouslyListed
        self.releaseManager = releaseManager
        self.clusterPublisher = clusterPublisher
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

    /// Whether a user's request is queued or running.
    var isPublishing: Bool { inbox.withLock { $0.isUserRequest || $0.isPublishing } }

    /// Publishes a site from the publish socket or an upload, as it is. If the site came from the site folder, it
    /// becomes the baseline for the next reload.
    func publish(_ site: ImportedSite, _ options: PublishOptions, reportProgress: @Sendable (PublishProgress) -> Bool)
        -> PublishOutcome
    {
        clusterPublisher.publish(
            site, options, isSiteFolder: options.isSiteFolder || options.path == siteFolder,
            reportProgress: reportProgress)
    }

    var comparisons: ReleaseComparisonHandler { ReleaseComparisonHandler(clusterPublisher: clusterPublisher) }

    /// Sends a release diff or checkout to a command.
    func compare(_ request: ComparisonRequest, on channel: UnixChannel) {
        comparisons.respond(request, on: channel, siteFolder: siteFolder)
    }

    private var siteFolder: String { RealPath.resolve(inbox.withLock { $0.directory }) }

    private var importer: FolderImporter {
        FolderImporter(
            previouslyListed: previouslyListed, releaseManager: releaseManager, clusterPublisher: clusterPublisher,
            daemonState: daemonState, logger: logger, shouldContinue: { [self] in !inbox.withLock { $0.isStopping } })
    }

    /// Shutdown does not wait for the worker. It stops at the next file, but a failing SD card can block a read for
    /// minutes, and the store is crash-safe.
    func run() async throws {
        var state = ImportState()
        try Worker(name: "bramble-import", watching: wakeUp.descriptor) { [self] in step(&state) }
        try? await gracefulShutdown()
        inbox.withLock { $0.isStopping = true }
        wakeUp.signal()
    }

    private func step(_ state: inout ImportState) -> Worker.Next {
        if !state.hasRestored, !releaseManager.restoreActiveRelease() {
            _ = releaseManager.scanForMissingObjects()
            clusterPublisher.reportIntactReleases()
        }
        state.hasRestored = true
        wakeUp.clear()
        let pending = inbox.withLock { inbox in
            defer { (inbox.needsImport, inbox.isUserRequest) = (false, false) }
            inbox.isPublishing = inbox.isUserRequest
            return inbox
        }
        if pending.isStopping { return .stop }
        // A user's request is retried until it succeeds.
        state.isUserRequest = pending.isUserRequest || state.isUserRequest && state.retry != nil
        if pending.needsImport || state.retry != nil {
            let scan: FolderImportRetry.Snapshot?
            (state.retry, scan) = importIfNeeded(
                pending.directory, needsImport: pending.needsImport, isUserRequest: state.isUserRequest, state.retry)
            let isWatching = state.retry == nil && importer.servesWelcomePage
            state.debouncer =
                isWatching ? state.debouncer ?? FolderChangeDebouncer(baseline: try? scan?.scan.get()) : nil
        }
        inbox.withLock { $0.isPublishing = false }
        if let current = state.debouncer {
            (state.debouncer, state.retry) = checkForNewSite(pending.directory, current)
        }
        let delay = state.retry?.scanInterval ?? state.debouncer?.scanInterval
        return .wait(until: delay.map { MonotonicClock.now().advanced(by: $0) })
    }

    /// Imports the directory if that was requested or a retry is due.
    /// - Returns: The retry state, and the scan from before the import if one was made. The retry state is nil if the
    ///   import was complete, or if it failed while an earlier release is still served. In that case the user has to
    ///   ask again.
    private func importIfNeeded(
        _ directory: String, needsImport: Bool, isUserRequest: Bool, _ retry: FolderImportRetry?
    ) -> (retry: FolderImportRetry?, scan: FolderImportRetry.Snapshot?) {
        guard isUserRequest || !releaseManager.isPublished else { return (nil, nil) }
        let isServing = daemonState.snapshot.site != nil
        guard !isServing || retry != nil else {
            let baseline = importer.servesWelcomePage ? importer.scan(at: directory) : nil
            return (importer.importFolder(directory, isUserRequest: isUserRequest, given: nil), baseline)
        }
        // Scan first, so that nothing is written for an invalid site and no change during the import is missed.
        var snapshot = importer.scan(at: directory)
        if !needsImport, let retry {
            guard retry.shouldRetry(given: snapshot, at: MonotonicClock.now()) else { return (retry, nil) }
            guard isServing || waitForCopy(to: directory, &snapshot) else { return (retry, nil) }
        }
        return (importer.importFolder(directory, isUserRequest: isUserRequest, given: snapshot, after: retry), snapshot)
    }

    /// Imports a site that has been copied into the folder of a cluster without a site. Returns the debouncer (nil to
    /// stop watching) and the retry state.
    private func checkForNewSite(_ directory: String, _ previous: FolderChangeDebouncer) -> (
        FolderChangeDebouncer?, FolderImportRetry?
    ) {
        var debouncer = previous
        let snapshot = importer.scan(at: directory)
        if case .success(let scan) = snapshot.scan,
            debouncer.recordScan(scan, after: snapshot.duration, at: MonotonicClock.now()), scan.hasIndexPage,
            importer.hasCustomIndexPage(directory)
        {
            logger.notice("there is a new site in \(directory)")
            let retry = importer.importFolder(directory, isUserRequest: false, given: snapshot)
            return (importer.servesWelcomePage ? debouncer : nil, retry)
        }
        return (importer.servesWelcomePage ? debouncer : nil, nil)
    }

    /// Waits until the folder stops changing, so that the first site served is not half copied. Returns false if new
    /// work interrupts the wait.
    private func waitForCopy(to directory: String, _ snapshot: inout FolderImportRetry.Snapshot) -> Bool {
        for _ in 0..<Self.maxCopyChecks {
            if wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.copyCheckInterval)) { return false }
            let next = importer.scan(at: directory)
            defer { snapshot = next }
            if next.scan == snapshot.scan { return true }
        }
        // A file that never stops changing, such as a log, must not block the site forever.
        return true
    }
}

extension FolderPublisher: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.site.directory) { self.publish($0) }]
    }
}
