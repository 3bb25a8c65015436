internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Hands releases that are whole in this node's store to the cluster, by way of the node thread.
struct ClusterPublisher: Sendable {
    let holder: SiteHolder
    let activator: SiteActivator
    let mailbox: Mailbox
    let facts: Facts
    let httpPort: UInt16

    /// How often is looked how far a release is.
    static let step = Duration.milliseconds(50)
    /// How long a node may be behind that most have left behind, before the person need wait no longer.
    private static let patience = Duration.seconds(3)
    static let noHost = "The site must be the name of a host, such as blog.example.org."
    static let nobodyWaits = "Nobody waits for the answer any more."

    /// The node's own folder holds this: it is served as long as nobody has published.
    func offer(_ manifest: Manifest) {
        let site = OwnSite(Self.release(manifest, origin: ""), isPackaged: PackagedSite.isAll(of: manifest))
        mailbox.post(.site { $0.offer(site, at: $1) })
    }

    /// The files of what this node should serve are damaged.
    func lost(_ release: ReleaseID) { mailbox.post(.site { $0.lost(release, at: $1) }) }

    /// The node's folder is as it should be with this release.
    func noteFolder(_ release: ReleaseID) {
        mailbox.post(
            .site { agreement, _ in
                agreement.folder = release
                return []
            })
    }

    /// Publishes a release on all nodes.
    func publish(_ manifest: Manifest, origin: String) {
        holder.hold(manifest.id)
        // What is wrong shows when it is to be served.
        try? holder.prepare(manifest)
        let release = Self.release(manifest, origin: origin)
        mailbox.post(.site { $0.publish(release, at: $1).actions })
    }

    /// Publishes what came in by a command, and waits until it is live. `tell` says whether anybody still listens.
    func publish(
        _ site: ImportedSite, _ wish: PublishWish, isOwnFolder: Bool, tell: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        if let name = wish.site {
            guard let host = HostName(name) else { return .refused(Self.noHost) }
            return publish(site, wish, at: host, tell: tell)
        }
        let manifest = site.manifest
        holder.hold(manifest.id)
        do throws(StoreError) {
            try holder.store.keep(manifest)
            if !wish.isForced, let objection = objection(to: manifest, isFolder: wish.isFolder) {
                return refuse(manifest.id, objection.prefix(1).uppercased() + objection.dropFirst())
            }
            if wish.isDraft != true { try holder.prepare(manifest) }
        } catch {
            return refuse(manifest.id, error)
        }
        // From here on the nodes go on by themselves, and the command says so if it is stopped. Before, nothing is published.
        guard tell(.staged(nodes: 1, of: facts.now.node?.site.nodes.count ?? 1)) else {
            return refuse(manifest.id, Self.nobodyWaits)
        }
        holder.note(site.leftOut, of: manifest.id)
        if wish.isDraft != true, isOwnFolder { noteFolder(manifest.id) }
        if let node = facts.now.node, let served = node.site.served, served.release == manifest.id,
            !node.site.isChanging
        {
            return .done(
                number: served.number, release: manifest.id, nodes: node.site.live,
                missing: Latecomers.list(of: served, in: node), isUnchanged: true)
        }
        let release = Self.release(manifest, origin: wish.origin)
        return wish.isDraft == true ? draft(release, tell: tell) : publish(release, tell: tell)
    }

    private func objection(to manifest: Manifest, isFolder: Bool) -> String? {
        SiteGenerator.of(manifest, in: holder.store)?.refusal
            ?? (isFolder ? folderObjection(to: manifest) : holder.objection(to: manifest))
            ?? holder.firstObjection(to: manifest)
    }

    /// The store can't take it.
    func refuse(_ release: ReleaseID, _ error: StoreError) -> PublishOutcome {
        let advice = if case .noSpace = error { holder.adviceOnRoom() } else { nil as String? }
        var outcome = refuse(release, "\(error)" + (advice.map { " " + $0 } ?? ""))
        outcome.fault = if case .noSpace = error { .noSpace } else { .storage }
        return outcome
    }

    /// Nobody wants the files of what is refused.
    func refuse(_ release: ReleaseID, _ reason: String) -> PublishOutcome {
        holder.drop(release)
        activator.clear([])
        return .refused(reason)
    }

    private func publish(
        _ release: PublishedRelease, tell: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        let given = Promised<PublishedRelease>()
        mailbox.post(
            .site { agreement, now in
                let (numbered, actions) = agreement.publish(release, at: now)
                given.value = numbered
                return actions
            })
        var (liveSince, lostSince): (Instant?, Instant?)
        while true {
            usleep(UInt32(Self.step.wholeNanoseconds / 1000))
            guard let edition = given.value?.edition, let node = facts.now.node else {
                // The node thread may have ended before it took the release.
                guard tell(.staged(nodes: 1, of: 1)) else { return .refused(Self.nobodyWaits) }
                continue
            }
            let site = node.site
            let now = MonotonicClock.now()
            let all = site.nodes.count
            let isLive = site.served == edition
            guard tell(isLive ? .live(nodes: site.live, of: all) : .staged(nodes: site.ready, of: all)) else {
                return .refused(Self.nobodyWaits)
            }
            if isLive {
                let since = liveSince ?? now
                liveSince = since
                guard site.live == all || since.advanced(by: Self.patience) <= now else { continue }
                return .done(
                    number: edition.number, release: edition.release, nodes: site.live,
                    missing: Latecomers.list(of: edition, in: node))
            }
            // What is known here may be a moment old.
            lostSince = site.goal?.edition == edition ? nil : lostSince ?? now
            if let lostSince, lostSince.advanced(by: Self.patience) <= now {
                return .refused(Self.end(of: edition, in: site))
            }
            if let problem = site.nodes.first(where: { $0.node == edition.publisher })?.problem {
                return PublishOutcome.refused(
                    "This node can't serve release \(edition): \(problem.text). It keeps trying.",
                    fault: problem == .noSpace ? .noSpace : .storage)
            }
        }
    }

    /// Why a release isn't live, and isn't going to be.
    private static func end(of edition: Edition, in site: SiteReport) -> String {
        if let later = [site.served, site.goal?.edition].compactMap({ $0 }).max(), later > edition {
            return
                "Release \(later) was published meanwhile, and is the one that goes live. Yours is in the list of releases, "
                + "as \(edition.release.short)."
        }
        return
            "Release \(edition) isn't live, because this node has lost touch with its cluster meanwhile. `bramble status` "
            + "shows what is. Publish it again."
    }

    /// Why the node's own folder had better not be published: it would take back what others have published since, or it is
    /// half a site.
    func folderObjection(to folder: Manifest) -> String? {
        let known = facts.now.node?.site
        if let base = known?.folder, let current = known?.served?.release,
            let before = try? holder.store.manifest(base), let now = try? holder.store.manifest(current)
        {
            let undo = FolderUndo(publishing: folder, since: before, over: now)
            if !undo.isEmpty { return Self.text(undo) }
        }
        return holder.objection(to: folder)
    }

    private static func text(_ undo: FolderUndo) -> String {
        let more = undo.count - undo.paths.count
        let paths = undo.paths.map(VisibleText.of).joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
        return
            "the site folder would undo newer changes. In the current release, these files have changed or are gone: "
            + "\(paths). Nothing was published. To get the current release into the folder, run `bramble checkout`. To publish the "
            + "folder exactly as it is, run `bramble publish --force`."
    }

    static func release(_ manifest: Manifest, origin: String) -> PublishedRelease {
        PublishedRelease(
            Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: manifest.id),
            time: WallClock.isSet ? UInt64(max(0, time(nil))) : 0, files: UInt32(clamping: manifest.files.count),
            bytes: manifest.totalSize, origin: origin)
    }
}

/// A value that another thread gives.
final class Promised<Value: Sendable>: Sendable {
    private let given = Mutex<Value?>(nil)

    var value: Value? {
        get { given.withLock { $0 } }
        set { given.withLock { $0 = newValue } }
    }
}
