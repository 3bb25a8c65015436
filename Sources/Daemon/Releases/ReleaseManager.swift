internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Owns the release that this node serves, and decides which others stay in the store.
///
/// Two threads change the served release: `FolderPublisher` and `ReleaseActivator`. Once anything has been published in
/// the cluster, the site folder no longer determines it.
final class ReleaseManager: Sendable {
    private struct State {
        /// The active published release; nil while nothing has been published in the cluster.
        var published: ReleaseID?
        /// Releases that are about to be published and are protected from garbage collection, with the time of pinning.
        var pinned: [ReleaseID: Instant] = [:]
        /// The files of the folder that were skipped in its release.
        var skippedFiles: (release: ReleaseID, files: SkipSummary)?
        /// The staged release, which is activated as soon as all nodes have it.
        var staged: LoadedRelease?
    }

    /// A release that is loaded and can be activated at once.
    struct LoadedRelease {
        let manifest: Manifest
        let site: ServedSite.PreparedRelease
    }

    let store: ObjectStore
    let site: ServedSite
    let daemonState: DaemonState
    let logger: Logger
    /// Locked while the served release changes. Only the threads that manage releases wait for it.
    private let state: Mutex<State>
    /// The virtual host sites to serve. Locked while they are activated.
    let hostedSites = Mutex<[HostedSite]>([])

    /// How long a pin lasts while its release is not on the release list yet.
    private static let pinTimeout = Duration.seconds(600)

    /// - Parameter published: The published release that was active when the node last ran, if any.
    init(_ store: ObjectStore, site: ServedSite, published: ReleaseID?, daemonState: DaemonState, logger: Logger) {
        self.store = store
        self.site = site
        self.daemonState = daemonState
        self.logger = logger
        state = Mutex(State(published: published))
    }

    /// Whether anything has been published in this cluster.
    var isPublished: Bool { state.withLock { $0.published != nil } }

    /// The published release while it can't be loaded.
    var unloadedRelease: ReleaseID? { site.release == nil ? state.withLock { $0.published } : nil }

    /// Serves the release that was active before the restart, without waiting for anything else. Damaged files are left
    /// out.
    /// - Returns: False if the release is damaged. If it can't be loaded at all, nothing is served in its place.
    @discardableResult
    func restoreActiveRelease() -> Bool {
        state.withLock { state in
            // A newer release may have been activated in the meantime.
            guard site.release == nil else { return true }
            do throws(StoreError) {
                var id = state.published
                if id == nil { id = try store.active }
                guard let id else { return true }
                let manifest = try store.manifest(id)
                var isIntact = true
                do throws(StoreError) {
                    site.activate(try load(manifest).site)
                } catch .objectMissing, .objectCorrupt {
                    isIntact = false
                    try site.activateAllowingMissingObjects(of: manifest, in: store)
                }
                recordActive(manifest, skippedFiles: SkipSummary())
                // This rewrites the store's own record if it is damaged.
                try? store.activate(id)
                return isIntact
            } catch {
                logger.warning("the site from before the restart can't be served: \(error)")
                guard state.published != nil else { return true }
                markUnavailable("the site is damaged on this node's card. If no other node has it, publish it again")
                return false
            }
        }
    }

    /// Does all the work that can fail before a release is activated.
    func load(_ manifest: Manifest, isVerified: Bool = false) throws(StoreError) -> LoadedRelease {
        LoadedRelease(manifest: manifest, site: try site.prepare(manifest, from: store, isVerified: isVerified))
    }

    /// Serves a release from the site folder, unless something has been published in the meantime. Returns whether it
    /// is served.
    func serveLocalSite(_ loaded: LoadedRelease, skippedFiles: SkipSummary) throws(StoreError) -> Bool {
        try state.withLock { state throws(StoreError) in
            state.skippedFiles = (loaded.manifest.id, skippedFiles)
            if let published = state.published {
                try store.activate(
                    published, replaceOnFullDisk: StateReserve(dataDirectory: store.path.parentDirectory).replace)
                return false
            }
            site.activate(loaded.site)
            recordActive(loaded.manifest, skippedFiles: skippedFiles)
            return true
        }
    }

    /// The reason not to replace the served site with `new`: it is the welcome page, or looks incomplete. Nil if there
    /// is none.
    func rejectionReason(for new: Manifest) -> String? {
        rejectionReason(for: new, replacing: site.release)
    }

    /// The reason not to replace the release `current` with `new`; nil if there is none.
    func rejectionReason(for new: Manifest, replacing current: ReleaseID?) -> String? {
        guard let current = current.flatMap({ try? store.manifest($0) }), !PlaceholderSite.isEntireContent(of: current)
        else {
            return nil
        }
        guard !PlaceholderSite.isEntireContent(of: new) else {
            return
                "this is the page that comes with Bramble, so it wasn't published in place of your site. If it's what you "
                + "want, use --force."
        }
        return IncompleteSiteReason.detect(in: new, after: current).map { "\($0)" }
    }

    /// The reason not to accept `new` as the first site after the welcome page: without an index page, it is probably
    /// not a site.
    func firstSiteRejectionReason(for new: Manifest) -> String? {
        firstSiteRejectionReason(for: new, replacing: site.release)
    }

    /// The same check against the release `current` instead of the served site.
    func firstSiteRejectionReason(for new: Manifest, replacing current: ReleaseID?) -> String? {
        let current = current.flatMap { try? store.manifest($0) }
        guard current.map(PlaceholderSite.isEntireContent) ?? true else { return nil }
        return IncompleteSiteReason.detect(inFirst: new).map { "\($0)" }
    }

    /// Does the slow part of activation in advance, so that all nodes can switch at the same moment.
    /// `isVerified` means that an import or a transfer has just found all its objects.
    func stage(_ manifest: Manifest, isVerified: Bool = false) throws(StoreError) {
        let next = try load(manifest, isVerified: isVerified)
        markRepaired(by: manifest.id)
        site.stage(next.site)
        state.withLock { $0.staged = next }
    }

    /// Activates a published release. The switch is persisted before any client sees the release.
    func activatePublished(_ release: ReleaseID) throws(StoreError) {
        try state.withLock { state throws(StoreError) in
            if state.staged?.manifest.id != release {
                state.staged = try load(try store.manifest(release))
            }
            guard let next = state.staged else { return }
            try store.activate(
                release, replaceOnFullDisk: StateReserve(dataDirectory: store.path.parentDirectory).replace)
            site.activate(next.site)
            (state.published, state.staged) = (release, nil)
            // The active release is never collected, so it needs no pin.
            state.pinned[release] = nil
            store.unpin(release)
            let skippedFiles = state.skippedFiles.flatMap { $0.release == release ? $0.files : nil }
            recordActive(next.manifest, skippedFiles: skippedFiles ?? SkipSummary())
        }
    }

    /// Reports that there is no site to serve, with the reason.
    func markUnavailable(_ problem: String) {
        daemonState.update { $0.siteProblem = problem }
        site.markUnavailable(reason: problem)
    }

    /// Records the files that were skipped when a release was imported. The status shows them while that release is
    /// served.
    func recordSkippedFiles(_ skippedFiles: SkipSummary, of release: ReleaseID) {
        state.withLock { $0.skippedFiles = (release, skippedFiles) }
        daemonState.update { if $0.site?.release == release.description { $0.site?.skippedFiles = skippedFiles } }
    }

    /// Protects a release from garbage collection until it is on the release list.
    func pin(_ release: ReleaseID) {
        store.pin(release)
        state.withLock { $0.pinned[release] = MonotonicClock.now() }
    }

    /// Allows a release to be garbage-collected again.
    func unpin(_ release: ReleaseID) {
        store.unpin(release)
        state.withLock { $0.pinned[release] = nil }
    }

    /// Deletes the `removed` releases and all that are not listed, served or pinned. Also evicts older releases that
    /// exceed the disk budget, at least `count` of them.
    /// - Returns: False if the collection must be retried later, for example because an import is running.
    func collectGarbage(_ removed: [ReleaseID], evictingAtLeast count: Int = 0) -> Bool {
        guard let report = daemonState.snapshot.node?.site else { return false }
        // A routine collection would delete the objects that an interrupted download from another home resumes with.
        if removed.isEmpty, count == 0, hasRunningDownloads { return false }
        let now = MonotonicClock.now()
        let (expired, pinned) = state.withLock { state in
            let expired = state.pinned.filter { $0.value.advanced(by: Self.pinTimeout) <= now }.keys
            for release in expired { state.pinned[release] = nil }
            return (expired, Set(state.pinned.keys))
        }
        // A removed release may have been published again since.
        let unlisted = removed.filter { id in
            !pinned.contains(id) && !report.allReleases.contains { $0.edition.release == id }
        }
        for release in expired { store.unpin(release) }
        site.evict(unlisted)
        // The node thread's snapshot of the release list may be slightly stale.
        let evicted = releasesToEvict(in: report, atLeast: count)
        let toDelete = unlisted + evicted.map(\.edition.release)
        let listed = report.allReleases.map(\.edition.release) + [report.folderRelease].compactMap { $0 }
        let needed = [report.served?.release, report.target?.edition.release].compactMap { $0 }
        let kept = listed.filter { !toDelete.contains($0) } + needed
        do throws(StoreError) {
            guard try store.removeUnreferencedIfIdle(keeping: kept, evicting: toDelete) != nil else { return false }
            if !daemonState.snapshot.incompleteReleases.isEmpty {
                daemonState.update { for release in toDelete { $0.incompleteReleases[release] = nil } }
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

    /// Records the served release in `DaemonState`, and clears the site's problems.
    private func recordActive(_ manifest: Manifest, skippedFiles: SkipSummary) {
        let previous = daemonState.snapshot.site
        let isSame = previous?.release == manifest.id.description
        let now = MonotonicClock.now()
        let new = ServedReleaseInfo(
            release: manifest.id.description, fileCount: manifest.files.count, byteCount: manifest.totalSize,
            activatedAt: isSame ? previous?.activatedAt ?? now : now, skippedFiles: skippedFiles)
        daemonState.update {
            $0.site = new
            $0.siteProblem = nil
            $0.siteWarning = nil
        }
    }
}

extension ReleaseManager: ReleaseStorage {
    var incompleteReleases: [ReleaseID: String] { daemonState.snapshot.incompleteReleases }
    var hasSiteProblem: Bool { daemonState.snapshot.siteProblem != nil }
    var hasRunningDownloads: Bool { daemonState.homeLinks.hasRunningDownloads(in: daemonState.snapshot.node?.records) }
}
