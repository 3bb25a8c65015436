internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Wire

/// Changes over to the releases that the cluster agrees on, on a thread of its own: to read a large folder takes minutes, and a
/// card may take a second to sync, for which neither visitors nor the node thread can wait.
final class ReleaseActivator: ThreadService {
    private struct PendingWork: Sendable {
        var releaseToActivate: PublishedRelease?
        /// What has come from other nodes.
        var manifestToStage: Manifest?
        var drafts: [SiteDraft]?
        var hosts: [HostedSite]?
        var unlisted: [ReleaseID] = []
        var needsGarbageCollection = false
        var isStopping = false
    }

    private let inbox: Inbox<PendingWork>
    let releaseManager: ReleaseManager
    private let mailbox: Mailbox
    private let legacyHistory: [ReleaseID]
    private let logger: Logger

    let threadName = "bramble-site"

    /// How long after a change old files are removed: the next change should not have to wait for that.
    private static let gcDelay = Duration.seconds(3)
    /// How often it is done without a change: a site that broke off on its way in leaves files, too.
    private static let gcInterval = Duration.seconds(3600)
    /// How long to wait while a site is being read.
    private static let gcRetryDelay = Duration.seconds(30)

    /// `former`: what was served before nodes shared their sites, the latest first; empty for a node that shares its own.
    init(_ releaseManager: ReleaseManager, legacyHistory: [ReleaseID], mailbox: Mailbox, logger: Logger)
        throws(SystemError)
    {
        inbox = try Inbox(PendingWork())
        self.releaseManager = releaseManager
        self.legacyHistory = legacyHistory
        self.mailbox = mailbox
        self.logger = logger
    }

    /// Has this release served, in place of one that may be waiting.
    func activate(_ release: PublishedRelease) { inbox.post { $0.releaseToActivate = release } }

    /// Makes ready what has come from other nodes, and tells the node that it can be served.
    func stage(_ manifest: Manifest) { inbox.post { $0.manifestToStage = manifest } }

    /// Shows these drafts, and no others, to those who have their keys.
    func serveDrafts(_ drafts: [SiteDraft]) { inbox.post { $0.drafts = drafts } }

    /// Serves these sites at their hosts, and no others.
    func serveHosts(_ hosts: [HostedSite]) { inbox.post { $0.hosts = hosts } }

    /// Removes the files of these releases, which are not kept any more.
    func scheduleGarbageCollection(_ releases: [ReleaseID]) {
        inbox.post {
            $0.unlisted += releases
            $0.needsGarbageCollection = true
        }
    }

    /// A dying card may hold a read for minutes, and a store that is left at any instant is whole.
    func run() async throws { try await runThread(stopTimeout: .seconds(3)) }

    func requestStop() { inbox.post { $0.isStopping = true } }

    func threadMain() {
        guard let poller = try? Poller(), (try? poller.add(inbox.wakeUp.descriptor, token: .init(0))) != nil else {
            return
        }
        adoptLegacyReleases()
        reportIntactReleases()
        // At first for what an earlier run has left.
        var (nextGCAt, unlisted): (Instant, [ReleaseID]) = (MonotonicClock.now().advanced(by: Self.gcDelay), [])
        while (try? poller.wait(until: nextGCAt)) != nil {
            if nextGCAt <= MonotonicClock.now() {
                let isDone = collectGarbage(removing: unlisted)
                nextGCAt = MonotonicClock.now().advanced(by: isDone ? Self.gcInterval : Self.gcRetryDelay)
                if isDone { unlisted = [] }
            }
            inbox.wakeUp.clear()
            let work = inbox.withLock { work in
                defer {
                    (work.releaseToActivate, work.manifestToStage, work.drafts, work.hosts) = (nil, nil, nil, nil)
                    (work.unlisted, work.needsGarbageCollection) = ([], false)
                }
                return work
            }
            if work.isStopping { return }
            if let manifest = work.manifestToStage { performStaging(manifest) }
            if let release = work.releaseToActivate { performActivation(release) }
            if let hosts = work.hosts, !releaseManager.serveHosts(hosts) {
                _ = releaseManager.scanForMissingObjects()
                reportIntactReleases()
            }
            if let drafts = work.drafts { releaseManager.serveDrafts(drafts) }
            for release in work.unlisted { releaseManager.unpin(release) }
            unlisted += work.unlisted
            if work.needsGarbageCollection || work.releaseToActivate != nil {
                nextGCAt = MonotonicClock.now().advanced(by: Self.gcDelay)
            }
        }
    }

    private func performStaging(_ manifest: Manifest) {
        do throws(StoreError) {
            try releaseManager.stage(manifest)
            mailbox.post(.updateSite { $0.fetchCompleted(manifest.id, at: $1) })
        } catch {
            logger.error("release \(manifest.id.short) can't be served: \(error)")
            mailbox.post(.updateSite { $0.releaseFailed(manifest.id, SiteProblem(error), at: $1) })
        }
    }

    /// Before anything is cleared: what is on no list goes.
    private func adoptLegacyReleases() {
        let releases = LegacyReleases.list(legacyHistory, in: releaseManager.store)
        guard !releases.isEmpty else { return }
        for release in releases { releaseManager.pin(release.edition.release) }
        mailbox.post(.updateSite { $0.importReleases(releases, at: $1) })
    }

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
    /// What an error of the store comes to.
    init(_ error: StoreError) {
        switch error {
        case .noSpace: self = .noSpace
        case .objectMissing, .objectCorrupt, .releaseMissing, .releaseCorrupt: self = .unreachable
        default: self = .diskFailure
        }
    }
}
