internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Wire

/// Changes over to the releases that the cluster agrees on, on a thread of its own: to read a large folder takes minutes, and a
/// card may take a second to sync, for which neither visitors nor the node thread can wait.
final class SiteActivator: ThreadService {
    private struct Work: Sendable {
        var release: PublishedRelease?
        /// What has come from other nodes.
        var arrived: Manifest?
        var drafts: [SiteDraft]?
        var hosts: [HostedSite]?
        var unlisted: [ReleaseID] = []
        var clears = false
        var isEnding = false
    }

    private let inbox: Inbox<Work>
    let holder: SiteHolder
    private let mailbox: Mailbox
    private let former: [ReleaseID]
    private let logger: Logger

    let threadName = "bramble-site"

    /// How long after a change old files are removed: the next change should not have to wait for that.
    private static let pause = Duration.seconds(3)
    /// How often it is done without a change: a site that broke off on its way in leaves files, too.
    private static let rest = Duration.seconds(3600)
    /// How long to wait while a site is being read.
    private static let longPause = Duration.seconds(30)

    /// `former`: what was served before nodes shared their sites, the latest first; empty for a node that shares its own.
    init(_ holder: SiteHolder, former: [ReleaseID], mailbox: Mailbox, logger: Logger) throws(SystemError) {
        inbox = try Inbox(Work())
        self.holder = holder
        self.former = former
        self.mailbox = mailbox
        self.logger = logger
    }

    /// Has this release served, in place of one that may be waiting.
    func activate(_ release: PublishedRelease) { inbox.post { $0.release = release } }

    /// Makes ready what has come from other nodes, and tells the node that it can be served.
    func prepare(_ manifest: Manifest) { inbox.post { $0.arrived = manifest } }

    /// Shows these drafts, and no others, to those who have their keys.
    func show(_ drafts: [SiteDraft]) { inbox.post { $0.drafts = drafts } }

    /// Serves these sites at their hosts, and no others.
    func serve(_ hosts: [HostedSite]) { inbox.post { $0.hosts = hosts } }

    /// Removes the files of these releases, which are not kept any more.
    func clear(_ releases: [ReleaseID]) {
        inbox.post {
            $0.unlisted += releases
            $0.clears = true
        }
    }

    /// A dying card may hold a read for minutes, and a store that is left at any instant is whole.
    func run() async throws { try await runThread(waitingAtMost: .seconds(3)) }

    func end() { inbox.post { $0.isEnding = true } }

    func work() {
        guard let poller = try? Poller(), (try? poller.add(inbox.wakeUp.descriptor, token: .init(0))) != nil else {
            return
        }
        bringFormer()
        tellWhatIsHeld()
        // At first for what an earlier run has left.
        var (clearAt, unlisted): (Instant, [ReleaseID]) = (MonotonicClock.now().advanced(by: Self.pause), [])
        while (try? poller.wait(until: clearAt)) != nil {
            if clearAt <= MonotonicClock.now() {
                let isDone = clearStore(of: unlisted)
                clearAt = MonotonicClock.now().advanced(by: isDone ? Self.rest : Self.longPause)
                if isDone { unlisted = [] }
            }
            inbox.wakeUp.clear()
            let work = inbox.take { work in
                defer {
                    (work.release, work.arrived, work.drafts, work.hosts) = (nil, nil, nil, nil)
                    (work.unlisted, work.clears) = ([], false)
                }
                return work
            }
            if work.isEnding { return }
            if let manifest = work.arrived { makeReady(manifest) }
            if let release = work.release { serve(release) }
            if let hosts = work.hosts, !holder.serve(hosts) {
                _ = holder.findGaps()
                tellWhatIsHeld()
            }
            if let drafts = work.drafts { holder.show(drafts) }
            for release in work.unlisted { holder.drop(release) }
            unlisted += work.unlisted
            if work.clears || work.release != nil { clearAt = MonotonicClock.now().advanced(by: Self.pause) }
        }
    }

    private func makeReady(_ manifest: Manifest) {
        do throws(StoreError) {
            try holder.prepare(manifest)
            mailbox.post(.site { $0.staged(manifest.id, at: $1) })
        } catch {
            logger.error("release \(manifest.id.short) can't be served: \(error)")
            mailbox.post(.site { $0.failed(manifest.id, SiteProblem(error), at: $1) })
        }
    }

    /// Before anything is cleared: what is on no list goes.
    private func bringFormer() {
        let releases = FormerReleases.list(former, in: holder.store)
        guard !releases.isEmpty else { return }
        for release in releases { holder.hold(release.edition.release) }
        mailbox.post(.site { $0.bring(releases, at: $1) })
    }

    private func clearStore(of unlisted: [ReleaseID]) -> Bool {
        let isDone = holder.clear(unlisted)
        tellWhatIsHeld()
        return isDone
    }

    private func tellWhatIsHeld() {
        let held = holder.held
        mailbox.post(.site { $0.hold(held, at: $1) })
    }

    private func serve(_ release: PublishedRelease) {
        do throws(StoreError) {
            try holder.servePublished(release.edition.release)
            mailbox.post(.site { $0.activated(release.edition, at: $1) })
        } catch {
            logger.error("release \(release.edition) can't be served: \(error)")
            mailbox.post(.site { $0.failed(release.edition.release, SiteProblem(error), at: $1) })
        }
    }
}

extension SiteProblem {
    /// What an error of the store comes to.
    init(_ error: StoreError) {
        switch error {
        case .noSpace: self = .noSpace
        case .objectMissing, .objectDamaged, .releaseMissing, .releaseDamaged: self = .unreachable
        default: self = .diskFails
        }
    }
}
