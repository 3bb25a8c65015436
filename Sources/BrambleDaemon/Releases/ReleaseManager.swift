internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// What this node serves. Two threads change it: one reads the site folder, the other follows the cluster. Once somebody has
/// published in the cluster, the folder has no say any more.
final class ReleaseManager: Sendable {
    private struct State {
        /// The release that was published, so that all nodes have it; nil while nobody has published.
        var published: ReleaseID?
        /// Releases that somebody is about to publish, and when they came.
        var pinned: [ReleaseID: Instant] = [:]
        /// What the folder has that its release has not.
        var leftOut: (release: ReleaseID, files: SkipSummary)?
        /// The release that is to be served next, as soon as all nodes have it.
        var staged: LoadedRelease?
    }

    /// A release that can be served at once.
    struct LoadedRelease {
        let manifest: Manifest
        let site: ServedSite.PreparedRelease
    }

    let store: ObjectStore
    let site: ServedSite
    let daemonState: DaemonState
    let logger: Logger
    /// Held while the site changes: no other thread waits for it.
    private let state: Mutex<State>

    /// How long a release is kept that somebody wants to publish, and that is not on the list yet.
    private static let pinTimeout = Duration.seconds(600)

    /// `published`: what was served when the node ran last, if it was published.
    init(_ store: ObjectStore, site: ServedSite, published: ReleaseID?, daemonState: DaemonState, logger: Logger) {
        self.store = store
        self.site = site
        self.daemonState = daemonState
        self.logger = logger
        state = Mutex(State(published: published))
    }

    /// Whether somebody has published in this cluster.
    var isPublished: Bool { state.withLock { $0.published != nil } }

    /// The release that an earlier run served is there at once, whatever else takes its time, and if files of it are damaged, without
    /// those. If that was published and the list of its files is damaged, its name is given back: the other nodes have it, and without
    /// others the folder counts again.
    func restoreActiveRelease() -> ReleaseID? {
        state.withLock { state in
            // A later one may have come meanwhile.
            guard site.release == nil else { return nil }
            do throws(StoreError) {
                var id = state.published
                if id == nil { id = try store.active }
                guard let id else { return nil }
                let manifest = try store.manifest(id)
                do throws(StoreError) {
                    site.activate(try load(manifest).site)
                    recordActive(manifest, leftOut: SkipSummary())
                } catch .objectMissing, .objectCorrupt {
                    try site.activateRemainder(of: manifest, in: store)
                    recordActive(manifest, leftOut: SkipSummary())
                }
                return nil
            } catch {
                logger.warning("the site from before the restart can't be served: \(error)")
                defer { state.published = nil }
                return state.published
            }
        }
    }

    /// Does all that can fail before a release is served.
    func load(_ manifest: Manifest) throws(StoreError) -> LoadedRelease {
        LoadedRelease(manifest: manifest, site: try site.prepare(manifest, from: store))
    }

    /// Serves what is in this node's own folder, unless somebody has published meanwhile. Says whether it does.
    func serveLocalSite(_ loaded: LoadedRelease, leftOut: SkipSummary) throws(StoreError) -> Bool {
        try state.withLock { state throws(StoreError) in
            state.leftOut = (loaded.manifest.id, leftOut)
            if let published = state.published {
                try store.activate(published)
                return false
            }
            site.activate(loaded.site)
            recordActive(loaded.manifest, leftOut: leftOut)
            return true
        }
    }

    /// What the folder or a command brings is not to replace a site by the page that comes with Bramble, nor by half of one.
    func rejectionReason(for new: Manifest) -> String? {
        rejectionReason(for: new, replacing: site.release)
    }

    /// The same for what a release brings in place of another one.
    func rejectionReason(for new: Manifest, replacing current: ReleaseID?) -> String? {
        guard let current = current.flatMap({ try? store.manifest($0) }), !PackagedSite.isEntireContent(of: current)
        else {
            return nil
        }
        guard !PackagedSite.isEntireContent(of: new) else {
            return
                "this is the page that comes with Bramble, so it wasn't published in place of your site. If it's what you "
                + "want, use --force."
        }
        return IncompleteSiteReason.detect(in: new, after: current).map { "\($0)" }
    }

    /// Where there was only the page that comes with Bramble, a site without a first page is probably something else.
    func firstSiteRejectionReason(for new: Manifest) -> String? {
        firstSiteRejectionReason(for: new, replacing: site.release)
    }

    /// The same for what a release brings in place of another one.
    func firstSiteRejectionReason(for new: Manifest, replacing current: ReleaseID?) -> String? {
        let current = current.flatMap { try? store.manifest($0) }
        guard current.map(PackagedSite.isEntireContent) ?? true else { return nil }
        return IncompleteSiteReason.detect(inFirst: new).map { "\($0)" }
    }

    /// Does what takes time before a release can be served: all nodes change over at the same moment.
    func stage(_ manifest: Manifest) throws(StoreError) {
        let next = try load(manifest)
        markRepaired(by: manifest.id)
        site.stage(next.site)
        state.withLock { $0.staged = next }
    }

    /// Serves what was published. It is on the disk that this is the active release before any visitor gets it.
    func activatePublished(_ release: ReleaseID) throws(StoreError) {
        try state.withLock { state throws(StoreError) in
            if state.staged?.manifest.id != release {
                state.staged = try load(try store.manifest(release))
            }
            guard let next = state.staged else { return }
            try store.activate(release)
            site.activate(next.site)
            (state.published, state.staged) = (release, nil)
            // From now on it is kept for being served.
            state.pinned[release] = nil
            store.unpin(release)
            let leftOut = state.leftOut.flatMap { $0.release == release ? $0.files : nil }
            recordActive(next.manifest, leftOut: leftOut ?? SkipSummary())
        }
    }

    /// There is nothing to serve, for this reason.
    func markUnavailable(_ problem: String) {
        daemonState.update { $0.siteProblem = problem }
        site.markUnavailable(reason: problem)
    }

    /// Notes what the folder has that its release has not; people are told as long as that one is served.
    func recordLeftOut(_ leftOut: SkipSummary, of release: ReleaseID) {
        state.withLock { $0.leftOut = (release, leftOut) }
        daemonState.update { if $0.site?.release == release.description { $0.site?.excludedFiles = leftOut } }
    }

    /// Keeps a release from being removed until it is on the list.
    func pin(_ release: ReleaseID) {
        store.pin(release)
        state.withLock { $0.pinned[release] = MonotonicClock.now() }
    }

    /// Lets a release go that nobody wants to publish any more.
    func unpin(_ release: ReleaseID) {
        store.unpin(release)
        state.withLock { $0.pinned[release] = nil }
    }

    /// Removes releases that are neither on the list, nor served, nor about to be published; and these, which have left the list.
    /// Of older ones, the files go for which there is no room, and those of at least `count` of them. False if that has to wait,
    /// because a site is being read.
    func collectGarbage(_ removed: [ReleaseID], evictingAtLeast count: Int = 0) -> Bool {
        guard let report = daemonState.snapshot.node?.site else { return false }
        let now = MonotonicClock.now()
        let (expired, pinned) = state.withLock { state in
            let expired = state.pinned.filter { $0.value.advanced(by: Self.pinTimeout) <= now }.keys
            for release in expired { state.pinned[release] = nil }
            return (expired, Set(state.pinned.keys))
        }
        // Some may have come again since they were removed.
        let unlisted = removed.filter { id in
            !pinned.contains(id) && !report.allReleases.contains { $0.edition.release == id }
        }
        for release in expired { store.unpin(release) }
        site.evict(unlisted)
        // What the node thread tells of the list may be a moment old.
        let evicted = releasesToEvict(in: report, atLeast: count)
        let unwanted = unlisted + evicted.map(\.edition.release)
        let listed = report.allReleases.map(\.edition.release) + [report.folderRelease].compactMap { $0 }
        let needed = [report.served?.release, report.target?.edition.release].compactMap { $0 }
        let kept = listed.filter { !unwanted.contains($0) } + needed
        do throws(StoreError) {
            guard try store.removeUnreferencedIfIdle(keeping: kept, evicting: unwanted) != nil else { return false }
            if !daemonState.snapshot.incompleteReleases.isEmpty {
                daemonState.update { for release in unwanted { $0.incompleteReleases[release] = nil } }
            }
            if !evicted.isEmpty {
                let names = HumanFormat.list(evicted.map { "\($0.edition)" })
                logger.notice(
                    "there isn't enough space on this node's disk for all old releases, so their files were removed here: \(names)"
                )
            }
            return true
        } catch {
            logger.warning("old releases still take up space: \(error)")
            return true
        }
    }

    private func recordActive(_ manifest: Manifest, leftOut: SkipSummary) {
        let previous = daemonState.snapshot.site
        let isSame = previous?.release == manifest.id.description
        let now = MonotonicClock.now()
        let new = ServedReleaseInfo(
            release: manifest.id.description, fileCount: manifest.files.count, byteCount: manifest.totalSize,
            activatedAt: isSame ? previous?.activatedAt ?? now : now, excludedFiles: leftOut)
        daemonState.update {
            $0.site = new
            $0.siteProblem = nil
            $0.siteWarning = nil
        }
    }
}
