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
    let releaseManager: ReleaseManager
    let activator: ReleaseActivator
    let mailbox: Mailbox
    let daemonState: DaemonState
    let httpPort: UInt16

    /// How often is looked how far a release is.
    static let pollInterval = Duration.milliseconds(50)
    /// How long a node may be behind that most have left behind, before the person need wait no longer.
    private static let gracePeriod = Duration.seconds(3)
    static let invalidHostMessage = "The site must be the name of a host, such as blog.example.org."
    static let clientGoneMessage = "Nobody waits for the answer any more."

    /// The node's own folder holds this: it is served as long as nobody has published.
    func offerLocalSite(_ manifest: Manifest) {
        let site = LocalSite(
            Self.makeRelease(manifest, origin: ""), isPackaged: PackagedSite.isEntireContent(of: manifest))
        mailbox.post(.updateSite { $0.setLocalSite(site, at: $1) })
    }

    /// The files of what this node should serve are damaged.
    func reportLost(_ release: ReleaseID) { mailbox.post(.updateSite { $0.releaseLost(release, at: $1) }) }

    /// The node's folder is as it should be with this release.
    func setFolderBaseline(_ release: ReleaseID) {
        mailbox.post(
            .updateSite { replication, _ in
                replication.folderRelease = release
                return []
            })
    }

    /// Publishes a release on all nodes.
    func publish(_ manifest: Manifest, origin: String) {
        releaseManager.pin(manifest.id)
        // What is wrong shows when it is to be served.
        try? releaseManager.stage(manifest)
        let release = Self.makeRelease(manifest, origin: origin)
        mailbox.post(.updateSite { $0.publish(release, at: $1).actions })
    }

    /// Publishes what came in by a command, and waits until it is live. `tell` says whether anybody still listens.
    func publish(
        _ site: ImportedSite, _ request: PublishOptions, isSiteFolder: Bool,
        reportProgress: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        if let name = request.site {
            guard let host = HostName(name) else { return .rejected(Self.invalidHostMessage) }
            return publish(site, request, at: host, reportProgress: reportProgress)
        }
        let manifest = site.manifest
        releaseManager.pin(manifest.id)
        do throws(StoreError) {
            try releaseManager.store.save(manifest)
            if !request.isForced, let reason = rejectionReason(for: manifest, isFolder: request.isFolder) {
                return reject(manifest.id, reason.prefix(1).uppercased() + reason.dropFirst())
            }
            if request.isDraft != true { try releaseManager.stage(manifest) }
        } catch {
            return reject(manifest.id, error)
        }
        // From here on the nodes go on by themselves, and the command says so if it is stopped. Before, nothing is published.
        guard reportProgress(.staged(nodes: 1, of: daemonState.snapshot.node?.site.nodes.count ?? 1)) else {
            return reject(manifest.id, Self.clientGoneMessage)
        }
        releaseManager.recordLeftOut(site.skippedFiles, of: manifest.id)
        if request.isDraft != true, isSiteFolder { setFolderBaseline(manifest.id) }
        if let node = daemonState.snapshot.node, let served = node.site.served, served.release == manifest.id,
            !node.site.isChanging
        {
            return .published(
                number: served.number, release: manifest.id, nodes: node.site.liveCount,
                missing: LaggingNodes.list(notServing: served, in: node), isUnchanged: true)
        }
        let release = Self.makeRelease(manifest, origin: request.origin)
        return request.isDraft == true
            ? publishDraft(release, reportProgress: reportProgress) : publish(release, reportProgress: reportProgress)
    }

    private func rejectionReason(for manifest: Manifest, isFolder: Bool) -> String? {
        SiteGenerator.detect(manifest, in: releaseManager.store)?.rejectionMessage
            ?? (isFolder ? folderRejectionReason(for: manifest) : releaseManager.rejectionReason(for: manifest))
            ?? releaseManager.firstSiteRejectionReason(for: manifest)
    }

    /// The store can't take it.
    func reject(_ release: ReleaseID, _ error: StoreError) -> PublishOutcome {
        let advice = if case .noSpace = error { releaseManager.freeSpaceAdvice() } else { nil as String? }
        var outcome = reject(release, "\(error)" + (advice.map { " " + $0 } ?? ""))
        outcome.fault = if case .noSpace = error { .noSpace } else { .storage }
        return outcome
    }

    /// Nobody wants the files of what is refused.
    func reject(_ release: ReleaseID, _ reason: String) -> PublishOutcome {
        releaseManager.unpin(release)
        activator.scheduleGarbageCollection([])
        return .rejected(reason)
    }

    private func publish(
        _ release: PublishedRelease, reportProgress: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        let result = LockedOptional<PublishedRelease>()
        mailbox.post(
            .updateSite { replication, now in
                let (numbered, actions) = replication.publish(release, at: now)
                result.value = numbered
                return actions
            })
        var (liveSince, supersededSince): (Instant?, Instant?)
        while true {
            usleep(UInt32(Self.pollInterval.wholeNanoseconds / 1000))
            guard let edition = result.value?.edition, let node = daemonState.snapshot.node else {
                // The node thread may have ended before it took the release.
                guard reportProgress(.staged(nodes: 1, of: 1)) else { return .rejected(Self.clientGoneMessage) }
                continue
            }
            let site = node.site
            let now = MonotonicClock.now()
            let all = site.nodes.count
            let isLive = site.served == edition
            guard
                reportProgress(
                    isLive ? .live(nodes: site.liveCount, of: all) : .staged(nodes: site.readyCount, of: all))
            else {
                return .rejected(Self.clientGoneMessage)
            }
            if isLive {
                let since = liveSince ?? now
                liveSince = since
                guard site.liveCount == all || since.advanced(by: Self.gracePeriod) <= now else { continue }
                return .published(
                    number: edition.number, release: edition.release, nodes: site.liveCount,
                    missing: LaggingNodes.list(notServing: edition, in: node))
            }
            // What is known here may be a moment old.
            supersededSince = site.target?.edition == edition ? nil : supersededSince ?? now
            if let supersededSince, supersededSince.advanced(by: Self.gracePeriod) <= now {
                return .rejected(Self.failureReason(for: edition, in: site))
            }
            if let problem = site.nodes.first(where: { $0.node == edition.publisher })?.problem {
                return PublishOutcome.rejected(
                    "This node can't serve release \(edition): \(problem.text). It keeps trying.",
                    fault: problem == .noSpace ? .noSpace : .storage)
            }
        }
    }

    /// Why a release isn't live, and isn't going to be.
    private static func failureReason(for edition: Edition, in site: SiteReport) -> String {
        if let later = [site.served, site.target?.edition].compactMap({ $0 }).max(), later > edition {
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
    func folderRejectionReason(for folder: Manifest) -> String? {
        let report = daemonState.snapshot.node?.site
        if let base = report?.folderRelease, let current = report?.served?.release,
            let baseline = try? releaseManager.store.manifest(base),
            let latest = try? releaseManager.store.manifest(current)
        {
            let undo = RevertedFiles(publishing: folder, since: baseline, over: latest)
            if !undo.isEmpty { return Self.message(undo) }
        }
        return releaseManager.rejectionReason(for: folder)
    }

    private static func message(_ undo: RevertedFiles) -> String {
        let more = undo.count - undo.paths.count
        let paths = undo.paths.map(TerminalText.escape).joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
        return
            "the site folder would undo newer changes. In the current release, these files have changed or are gone: "
            + "\(paths). Nothing was published. To get the current release into the folder, run `bramble checkout`. To publish the "
            + "folder exactly as it is, run `bramble publish --force`."
    }

    static func makeRelease(_ manifest: Manifest, origin: String) -> PublishedRelease {
        PublishedRelease(
            Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: manifest.id),
            time: WallClock.isSynchronized ? UInt64(max(0, time(nil))) : 0,
            files: UInt32(clamping: manifest.files.count),
            bytes: manifest.totalSize, origin: origin)
    }
}

/// A value that another thread gives.
final class LockedOptional<Value: Sendable>: Sendable {
    private let storage = Mutex<Value?>(nil)

    var value: Value? {
        get { storage.withLock { $0 } }
        set { storage.withLock { $0 = newValue } }
    }
}
