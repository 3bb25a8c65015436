internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Wire

/// Stages and activates the releases that the cluster agrees on, and garbage-collects old ones.
///
/// It is a `Worker`: an import can take minutes and a disk sync a second, and neither clients nor the node thread
/// can wait that long.
final class ReleaseActivator: Service {
    private struct PendingWork: Sendable {
        var releaseToActivate: PublishedRelease?
        /// A release that was fetched from other nodes.
        var manifestToStage: Manifest?
        var drafts: [SiteDraft]?
        var hosts: [HostedSite]?
        /// Releases that were removed from the release list.
        var unlisted: [ReleaseID] = []
        var needsGarbageCollection = false
        var needsScan = false
        var isStopping = false
    }

    private struct PendingCollection {
        var at: Instant
        var unlisted: [ReleaseID] = []
    }

    private let inbox: Inbox<PendingWork>
    let releaseManager: ReleaseManager
    private let mailbox: Mailbox
    private let legacyHistory: [ReleaseID]
    private let logger: Logger

    /// The delay between a change and garbage collection, so that a quick second change does not wait for it.
    private static let gcDelay = Duration.seconds(3)
    /// The interval of garbage collection without changes: aborted imports leave files behind, too.
    private static let gcInterval = Duration.seconds(3600)
    /// The delay before garbage collection is retried while an import is running.
    private static let gcRetryDelay = Duration.seconds(30)

    /// - Parameter legacyHistory: The releases served before site replication existed, newest first; empty for a node
    ///   that already replicates.
    init(_ releaseManager: ReleaseManager, legacyHistory: [ReleaseID], mailbox: Mailbox, logger: Logger)
        throws(SystemError)
    {
        inbox = try Inbox(PendingWork())
        self.releaseManager = releaseManager
        self.legacyHistory = legacyHistory
        self.mailbox = mailbox
        self.logger = logger
    }

    /// Queues a release for activation, replacing any that is still queued.
    func activate(_ release: PublishedRelease) { inbox.post { $0.releaseToActivate = release } }

    /// Queues a fetched release for staging. The node thread is notified when the release is ready to activate.
    func stage(_ manifest: Manifest) { inbox.post { $0.manifestToStage = manifest } }

    /// Queues the complete set of drafts to serve.
    func serveDrafts(_ drafts: [SiteDraft]) { inbox.post { $0.drafts = drafts } }

    /// Queues the complete set of virtual host sites to serve.
    func serveHosts(_ hosts: [HostedSite]) { inbox.post { $0.hosts = hosts } }

    /// Schedules a scan for damaged releases.
    func scheduleScan() { inbox.post { $0.needsScan = true } }

    /// Schedules a garbage collection, which also deletes `releases` unless they are on the release list again.
    func scheduleGarbageCollection(_ releases: [ReleaseID]) {
        inbox.post {
            $0.unlisted += releases
            $0.needsGarbageCollection = true
        }
    }

    /// Shutdown waits only briefly: a failing SD card can block a read for minutes, and the store is crash-safe.
    func run() async throws {
        var collection: PendingCollection?
        let worker = try Worker(name: "bramble-site", watching: inbox.wakeUp.descriptor) { [self] in
            collection = step(collection ?? start())
            return collection.map { .wait(until: $0.at) } ?? .stop
        }
        try? await gracefulShutdown()
        inbox.post { $0.isStopping = true }
        await worker.exitedOrAbandoned()
    }

    /// Returns the first collection, which cleans up after the previous run.
    private func start() -> PendingCollection {
        adoptLegacyReleases()
        reportIntactReleases()
        return PendingCollection(at: MonotonicClock.now().advanced(by: Self.gcDelay))
    }

    /// Does the pending work. Returns the next collection; nil to stop.
    private func step(_ pending: PendingCollection) -> PendingCollection? {
        var collection = pending
        if collection.at <= MonotonicClock.now() {
            let isDone = collectGarbage(removing: collection.unlisted)
            collection.at = MonotonicClock.now().advanced(by: isDone ? Self.gcInterval : Self.gcRetryDelay)
            if isDone { collection.unlisted = [] }
        }
        inbox.wakeUp.clear()
        let work = inbox.withLock { work in
            defer { work = PendingWork(isStopping: work.isStopping) }
            return work
        }
        if work.isStopping { return nil }
        if let manifest = work.manifestToStage { performStaging(manifest) }
        if let release = work.releaseToActivate { performActivation(release) }
        if work.hosts.map({ releaseManager.serveHosts($0) }) == false || work.needsScan {
            _ = releaseManager.scanForMissingObjects()
            reportIntactReleases()
        }
        if let drafts = work.drafts { releaseManager.serveDrafts(drafts) }
        for release in work.unlisted { releaseManager.unpin(release) }
        collection.unlisted += work.unlisted
        if work.needsGarbageCollection || work.releaseToActivate != nil {
            collection.at = MonotonicClock.now().advanced(by: Self.gcDelay)
        }
        return collection
    }

    private func performStaging(_ manifest: Manifest) {
        do throws(StoreError) {
            try releaseManager.stage(manifest, isVerified: true)
            mailbox.post(.updateSite { $0.fetchCompleted(manifest.id, at: $1) })
        } catch {
            logger.error("release \(manifest.id.short) can't be served: \(error)")
            mailbox.post(.updateSite { $0.releaseFailed(manifest.id, SiteProblem(error), at: $1) })
        }
    }

    /// Adds legacy releases to the release list. Must run before the first garbage collection, which deletes unlisted
    /// releases.
    private func adoptLegacyReleases() {
        let releases = LegacyReleases.list(legacyHistory, in: releaseManager.store)
        guard !releases.isEmpty else { return }
        for release in releases { releaseManager.pin(release.edition.release) }
        mailbox.post(.updateSite { $0.importReleases(releases, at: $1) })
    }

    /// Returns false if the collection must be retried later.
    private func collectGarbage(removing unlisted: [ReleaseID]) -> Bool {
        let isDone = releaseManager.collectGarbage(unlisted)
        reportIntactReleases()
        return isDone
    }

    private func reportIntactReleases() {
        let intact = releaseManager.intactReleases
        mailbox.post(.updateSite { $0.setStoredReleases(intact, at: $1) })
    }

    private func performActivation(_ release: PublishedRelease) {
        do throws(StoreError) {
            try releaseManager.activatePublished(release.edition.release)
            mailbox.post(.updateSite { $0.activationCompleted(release.edition, at: $1) })
        } catch {
            logger.error("release \(release.edition) can't be served: \(error)")
            mailbox.post(.updateSite { $0.releaseFailed(release.edition.release, SiteProblem(error), at: $1) })
        }
    }
}

extension SiteProblem {
    /// Maps a store error to the problem that is reported to other nodes.
    init(_ error: StoreError) {
        switch error {
        case .noSpace: self = .noSpace
        case .objectMissing, .objectCorrupt, .releaseMissing, .releaseCorrupt: self = .unreachable
        default: self = .diskFailure
        }
    }
}
