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
final class SiteHolder: Sendable {
    private struct State {
        /// The release that was published, so that all nodes have it; nil while nobody has published.
        var published: ReleaseID?
        /// Releases that somebody is about to publish, and when they came.
        var inHand: [ReleaseID: Instant] = [:]
        /// What the folder has that its release has not.
        var leftOut: (release: ReleaseID, files: LeftOut)?
        /// The release that is to be served next, as soon as all nodes have it.
        var next: Ready?
    }

    /// A release that can be served at once.
    struct Ready {
        let manifest: Manifest
        let site: ServedSite.Prepared
    }

    let store: ObjectStore
    let site: ServedSite
    let facts: Facts
    let logger: Logger
    /// Held while the site changes: no other thread waits for it.
    private let state: Mutex<State>

    /// How long a release is kept that somebody wants to publish, and that is not on the list yet.
    private static let patience = Duration.seconds(600)

    /// `published`: what was served when the node ran last, if it was published.
    init(_ store: ObjectStore, site: ServedSite, published: ReleaseID?, facts: Facts, logger: Logger) {
        self.store = store
        self.site = site
        self.facts = facts
        self.logger = logger
        state = Mutex(State(published: published))
    }

    /// Whether somebody has published in this cluster.
    var isPublished: Bool { state.withLock { $0.published != nil } }

    /// The release that an earlier run served is there at once, whatever else takes its time, and if files of it are damaged, without
    /// those. If that was published and the list of its files is damaged, its name is given back: the other nodes have it, and without
    /// others the folder counts again.
    func serveWhatWasActive() -> ReleaseID? {
        state.withLock { state in
            // A later one may have come meanwhile.
            guard site.release == nil else { return nil }
            do throws(StoreError) {
                var id = state.published
                if id == nil { id = try store.active }
                guard let id else { return nil }
                let manifest = try store.manifest(id)
                do throws(StoreError) {
                    site.activate(try makeReady(manifest).site)
                    note(manifest, leftOut: LeftOut())
                } catch .objectMissing, .objectDamaged {
                    try site.activateWhatIsLeft(of: manifest, in: store)
                    note(manifest, leftOut: LeftOut())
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
    func makeReady(_ manifest: Manifest) throws(StoreError) -> Ready {
        Ready(manifest: manifest, site: try site.prepare(manifest, from: store))
    }

    /// Serves what is in this node's own folder, unless somebody has published meanwhile. Says whether it does.
    func serveOwn(_ ready: Ready, leftOut: LeftOut) throws(StoreError) -> Bool {
        try state.withLock { state throws(StoreError) in
            state.leftOut = (ready.manifest.id, leftOut)
            if let published = state.published {
                try store.activate(published)
                return false
            }
            site.activate(ready.site)
            note(ready.manifest, leftOut: leftOut)
            return true
        }
    }

    /// What the folder or a command brings is not to replace a site by the page that comes with Bramble, nor by half of one.
    func objection(to new: Manifest) -> String? {
        objection(to: new, after: site.release)
    }

    /// The same for what a release brings in place of another one.
    func objection(to new: Manifest, after current: ReleaseID?) -> String? {
        guard let current = current.flatMap({ try? store.manifest($0) }), !PackagedSite.isAll(of: current) else {
            return nil
        }
        guard !PackagedSite.isAll(of: new) else {
            return
                "this is the page that comes with Bramble, so it wasn't published in place of your site. If it's what you "
                + "want, use --force."
        }
        return SiteGuard.objection(to: new, after: current).map { "\($0)" }
    }

    /// Where there was only the page that comes with Bramble, a site without a first page is probably something else.
    func firstObjection(to new: Manifest) -> String? { firstObjection(to: new, after: site.release) }

    /// The same for what a release brings in place of another one.
    func firstObjection(to new: Manifest, after current: ReleaseID?) -> String? {
        let current = current.flatMap { try? store.manifest($0) }
        guard current.map(PackagedSite.isAll) ?? true else { return nil }
        return SiteGuard.objection(toFirst: new).map { "\($0)" }
    }

    /// Does what takes time before a release can be served: all nodes change over at the same moment.
    func prepare(_ manifest: Manifest) throws(StoreError) {
        let next = try makeReady(manifest)
        closeGaps(with: manifest.id)
        site.expect(next.site)
        state.withLock { $0.next = next }
    }

    /// Serves what was published. It is on the disk that this is the active release before any visitor gets it.
    func servePublished(_ release: ReleaseID) throws(StoreError) {
        try state.withLock { state throws(StoreError) in
            if state.next?.manifest.id != release {
                state.next = try makeReady(try store.manifest(release))
            }
            guard let next = state.next else { return }
            try store.activate(release)
            site.activate(next.site)
            (state.published, state.next) = (release, nil)
            // From now on it is kept for being served.
            state.inHand[release] = nil
            store.letGo(release)
            let leftOut = state.leftOut.flatMap { $0.release == release ? $0.files : nil }
            note(next.manifest, leftOut: leftOut ?? LeftOut())
        }
    }

    /// There is nothing to serve, for this reason.
    func lack(_ problem: String) {
        facts.update { $0.siteProblem = problem }
        site.unavailable(reason: problem)
    }

    /// Notes what the folder has that its release has not; people are told as long as that one is served.
    func note(_ leftOut: LeftOut, of release: ReleaseID) {
        state.withLock { $0.leftOut = (release, leftOut) }
        facts.update { if $0.site?.release == release.description { $0.site?.leftOut = leftOut } }
    }

    /// Keeps a release from being removed until it is on the list.
    func hold(_ release: ReleaseID) {
        store.hold(release)
        state.withLock { $0.inHand[release] = MonotonicClock.now() }
    }

    /// Lets a release go that nobody wants to publish any more.
    func drop(_ release: ReleaseID) {
        store.letGo(release)
        state.withLock { $0.inHand[release] = nil }
    }

    /// Removes releases that are neither on the list, nor served, nor about to be published; and these, which have left the list.
    /// Of older ones, the files go for which there is no room, and those of at least `count` of them. False if that has to wait,
    /// because a site is being read.
    func clear(_ removed: [ReleaseID], lettingGoOf count: Int = 0) -> Bool {
        guard let known = facts.now.node?.site else { return false }
        let now = MonotonicClock.now()
        let (past, inHand) = state.withLock { state in
            let past = state.inHand.filter { $0.value.advanced(by: Self.patience) <= now }.keys
            for release in past { state.inHand[release] = nil }
            return (past, Set(state.inHand.keys))
        }
        // Some may have come again since they were removed.
        let unlisted = removed.filter { id in
            !inHand.contains(id) && !known.allReleases.contains { $0.edition.release == id }
        }
        for release in past { store.letGo(release) }
        site.forget(unlisted)
        // What the node thread tells of the list may be a moment old.
        let surplus = surplus(in: known, atLeast: count)
        let unwanted = unlisted + surplus.map(\.edition.release)
        let listed = known.allReleases.map(\.edition.release) + [known.folder].compactMap { $0 }
        let needed = [known.served?.release, known.goal?.edition.release].compactMap { $0 }
        let kept = listed.filter { !unwanted.contains($0) } + needed
        do throws(StoreError) {
            guard try store.clear(keeping: kept, without: unwanted) != nil else { return false }
            if !facts.now.gaps.isEmpty { facts.update { for release in unwanted { $0.gaps[release] = nil } } }
            if !surplus.isEmpty {
                let names = PlainNumbers.list(surplus.map { "\($0.edition)" })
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

    private func note(_ manifest: Manifest, leftOut: LeftOut) {
        let known = facts.now.site
        let isSame = known?.release == manifest.id.description
        let now = MonotonicClock.now()
        let new = SiteFacts(
            release: manifest.id.description, files: manifest.files.count, bytes: manifest.totalSize,
            activatedAt: isSame ? known?.activatedAt ?? now : now, leftOut: leftOut)
        facts.update {
            $0.site = new
            $0.siteProblem = nil
            $0.siteWarning = nil
        }
    }
}
