internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Publishes releases from the local object store to the cluster, through the node thread. Folder, socket and HTTP
/// publishing all end here.
struct ClusterPublisher: Sendable {
    let releaseManager: ReleaseManager
    let activator: ReleaseActivator
    let mailbox: Mailbox
    let daemonState: DaemonState

    /// A release's progress is polled after a tenth of the time that has passed, within these limits.
    private static let pollIntervals = Duration.milliseconds(5)...Duration.milliseconds(100)
    /// How long `publish` waits for slow nodes once the release is live, and before it gives up on a release that is no
    /// longer the target.
    private static let gracePeriod = Duration.seconds(3)
    static let invalidHostMessage = "The site must be the name of a host, such as blog.example.org."
    static let clientGoneMessage = "The command or upload ended before the site was published."

    /// Offers the contents of this node's site folder, which are served until something is published.
    func offerLocalSite(_ manifest: Manifest) {
        let site = LocalSite(
            PublishedRelease(manifest, origin: ""), isPackaged: PlaceholderSite.isEntireContent(of: manifest))
        mailbox.post(.updateSite { $0.setLocalSite(site, at: $1) })
    }

    /// Has the node fetch the releases that have turned out to be damaged.
    func reportIntactReleases() {
        let intact = releaseManager.intactReleases
        mailbox.post(.updateSite { $0.setStoredReleases(intact, at: $1) })
    }

    /// Records the release that the site folder corresponds to. Later changes to the folder are compared with it.
    func setFolderBaseline(_ release: ReleaseID) {
        mailbox.post(
            .updateSite { replication, _ in
                replication.folderRelease = release
                return []
            })
    }

    private var lossRefusal: String? { daemonState.snapshot.node?.lossRefusal }

    /// Publishes a release on all nodes, without waiting for the result.
    func publish(_ manifest: Manifest, origin: String) {
        guard daemonState.homeLinks.followerRule == nil, lossRefusal == nil else { return }
        releaseManager.pin(manifest.id)
        guard ClosedPageInheritance(publisher: self).apply(to: manifest, of: nil) else {
            releaseManager.logger.error("\(ClosedPageInheritance.failureMessage)")
            return releaseManager.unpin(manifest.id)
        }
        // An error here surfaces again at activation.
        try? releaseManager.stage(manifest)
        let release = PublishedRelease(manifest, origin: origin)
        mailbox.post(.updateSite { $0.publish(release, at: $1).actions })
    }

    /// Publishes an imported site and waits until it is live and stored. `reportProgress` returns whether the client
    /// is still connected.
    func publish(
        _ site: ImportedSite, _ options: PublishOptions, isSiteFolder: Bool,
        reportProgress: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        let outcome = makeLive(site, options, isSiteFolder: isSiteFolder, reportProgress: reportProgress)
        guard outcome.rejectionReason == nil else { return outcome }
        let receipt = LockedOptional<StorageReceipt>()
        mailbox.post(.confirmStorage(awaitsActivation: false) { receipt.value = $0 })
        // The node thread may stop before it gets the message.
        let deadline = MonotonicClock.now().advanced(by: Persistence.timeout + Self.gracePeriod)
        return waitForOutcome(reportProgress: reportProgress) {
            guard receipt.value != nil || deadline <= MonotonicClock.now() else { return .waiting(nil) }
            return .finished(nil, Acknowledgement(receipt.value ?? StorageReceipt()).outcome(outcome))
        }
    }

    private func makeLive(
        _ site: ImportedSite, _ options: PublishOptions, isSiteFolder: Bool,
        reportProgress: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        if let reason = daemonState.homeLinks.followerRule?.publishRefusal ?? lossRefusal {
            return reject(site.manifest.id, reason.prefix(1).uppercased() + reason.dropFirst())
        }
        let (inheritance, host) = (ClosedPageInheritance(publisher: self), options.site.flatMap { HostName($0) })
        guard inheritance.apply(to: site.manifest, of: host) else {
            var outcome = reject(site.manifest.id, ClosedPageInheritance.failureMessage)
            outcome.fault = .storage
            return outcome
        }
        var outcome = rollOut(site, options, isSiteFolder: isSiteFolder, reportProgress: reportProgress)
        let notes = [inheritance.note(about: site.manifest, of: host), outcome.note].compactMap { $0 }
        outcome.note = notes.isEmpty ? nil : notes.joined(separator: " ")
        if outcome.rejectionReason == nil {
            outcome.linkWarnings = LinkWarnings.list(for: site.manifest, of: host, self)
        }
        return outcome
    }

    private func rollOut(
        _ site: ImportedSite, _ options: PublishOptions, isSiteFolder: Bool,
        reportProgress: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        if let name = options.site {
            guard let host = HostName(name) else { return .rejected(Self.invalidHostMessage) }
            guard let completer = daemonState.snapshot.jobs.first((any ProgramCompleter).self) else {
                return publish(site, options, at: host, reportProgress: reportProgress)
            }
            return completer.complete(site, of: host, reportProgress: reportProgress) {
                publish($0, options, at: host, reportProgress: reportProgress)
            }
        }
        let manifest = site.manifest
        releaseManager.pin(manifest.id)
        do throws(StoreError) {
            try releaseManager.store.save(manifest)
            if !options.isForced, let reason = rejectionReason(for: manifest, isFolder: options.isSiteFolder) {
                return reject(manifest.id, reason.prefix(1).uppercased() + reason.dropFirst())
            }
            if options.isDraft != true { try releaseManager.stage(manifest, isVerified: true) }
        } catch {
            return reject(manifest.id, error)
        }
        // The last chance to cancel. After this, the nodes continue even if the command is interrupted, and the command
        // says so.
        guard reportProgress(.staged(nodes: 1, of: daemonState.snapshot.node?.site.nodes.count ?? 1)) else {
            return reject(manifest.id, Self.clientGoneMessage)
        }
        releaseManager.recordSkippedFiles(site.skippedFiles, of: manifest.id)
        if options.isDraft != true, isSiteFolder, options.startPage == nil { setFolderBaseline(manifest.id) }
        if let node = daemonState.snapshot.node, let served = node.site.served, served.release == manifest.id,
            !node.site.isChanging
        {
            return .published(
                number: served.number, release: manifest.id, nodes: node.site.liveCount,
                missing: LaggingNodes.list(notServing: served, in: node), isUnchanged: true)
        }
        let release = PublishedRelease(manifest, origin: options.origin)
        return options.isDraft == true
            ? publishDraft(release, reportProgress: reportProgress) : publish(release, reportProgress: reportProgress)
    }

    /// The reason not to publish a site unless the user forces it; nil if there is none.
    private func rejectionReason(for manifest: Manifest, isFolder: Bool) -> String? {
        SiteGenerator.detect(manifest, in: releaseManager.store)?.rejectionMessage
            ?? (isFolder ? folderRejectionReason(for: manifest) : releaseManager.rejectionReason(for: manifest))
            ?? releaseManager.firstSiteRejectionReason(for: manifest)
    }

    /// Rejects a release because of a store error.
    func reject(_ release: ReleaseID, _ error: StoreError) -> PublishOutcome {
        let advice = if case .noSpace = error { releaseManager.freeSpaceAdvice() } else { nil as String? }
        var outcome = reject(release, "\(error)" + (advice.map { " " + $0 } ?? ""))
        outcome.fault = if case .noSpace = error { .noSpace } else { .storage }
        return outcome
    }

    /// Rejects a release and schedules its files for garbage collection.
    func reject(_ release: ReleaseID, _ reason: String) -> PublishOutcome {
        releaseManager.unpin(release)
        activator.scheduleGarbageCollection([])
        return .rejected(reason)
    }

    /// Starts the rollout of a main site release, and polls until it is live or has failed.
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
        return waitForOutcome(reportProgress: reportProgress) {
            guard let published = result.value, let node = daemonState.snapshot.node else {
                // The node thread may have stopped before it received the release.
                return .waiting(.staged(nodes: 1, of: 1))
            }
            let site = node.site
            // The release gets another number if a node with a higher one returns meanwhile.
            let edition = site.target.flatMap { $0.stamp == published.stamp ? $0.edition : nil } ?? published.edition
            let now = MonotonicClock.now()
            let nodeCount = site.nodes.count
            if site.served == edition {
                let progress = PublishProgress.live(nodes: site.liveCount, of: nodeCount)
                let since = liveSince ?? now
                liveSince = since
                let isPending = LaggingNodes.isStatusPending(of: node.members, reported: site.nodes.map(\.node))
                guard (site.liveCount == nodeCount && !isPending) || since.advanced(by: Self.gracePeriod) <= now else {
                    return .waiting(progress)
                }
                let missing = LaggingNodes.list(notServing: edition, in: node)
                return .finished(
                    progress,
                    .published(
                        number: edition.number, release: edition.release, nodes: site.liveCount, missing: missing))
            }
            let progress = PublishProgress.staged(nodes: site.readyCount, of: nodeCount)
            // The snapshot may be slightly stale, so allow a grace period.
            supersededSince = site.target?.edition == edition ? nil : supersededSince ?? now
            if let supersededSince, supersededSince.advanced(by: Self.gracePeriod) <= now {
                return .finished(progress, .rejected(Self.failureReason(for: edition, in: site)))
            }
            guard let problem = site.nodes.first(where: { $0.node == edition.publisher })?.problem else {
                return .waiting(progress)
            }
            let reason = "This node can't serve release \(edition): \(problem.text). It keeps trying."
            return .finished(progress, .rejected(reason, fault: problem == .noSpace ? .noSpace : .storage))
        }
    }

    /// The state of a release at one poll, with the progress to report to the client, if any.
    enum PollResult {
        case waiting(PublishProgress?)
        case finished(PublishProgress?, PublishOutcome)
    }

    /// Calls `poll` periodically and reports its progress, until it has an outcome or the client has disconnected.
    func waitForOutcome(reportProgress: (PublishProgress) -> Bool, poll: () -> PollResult) -> PublishOutcome {
        let start = MonotonicClock.now()
        while true {
            let tenth = start.duration(to: MonotonicClock.now()) / 10
            // A peer's progress causes no action, so the snapshot would show it only with the next routine update.
            mailbox.post(.publishState)
            let interval = min(max(tenth, Self.pollIntervals.lowerBound), Self.pollIntervals.upperBound)
            usleep(UInt32(interval.wholeNanoseconds / 1000))
            let result = poll()
            switch result {
            case .waiting(let progress), .finished(let progress, _):
                if let progress, !reportProgress(progress) { return .rejected(Self.clientGoneMessage) }
            }
            if case .finished(_, let outcome) = result { return outcome }
        }
    }

    /// The message for a release that will not go live.
    private static func failureReason(for edition: Edition, in site: SiteReport) -> String {
        if let later = [site.served, site.target?.edition].compactMap({ $0 }).max(), later > edition {
            return
                "Release \(later) was published meanwhile, and is the one that goes live. Yours is in the list of releases, "
                + "as \(edition.release.short)."
        }
        return
            "Release \(edition) isn't live, because this node has lost touch with its cluster meanwhile. `bramble status` "
            + "shows the live release. Publish it again."
    }

    /// The reason not to publish the site folder: it would revert what others have published since, or it looks
    /// incomplete. Nil if there is none.
    func folderRejectionReason(for folder: Manifest) -> String? {
        if let rule = daemonState.homeLinks.followerRule { return rule.publishRefusal }
        let report = daemonState.snapshot.node?.site
        if let base = report?.folderRelease, let current = report?.served?.release,
            let baseline = try? releaseManager.store.manifest(base),
            let latest = try? releaseManager.store.manifest(current)
        {
            let reverted = RevertedFiles(publishing: folder, since: baseline, over: latest)
            if !reverted.isEmpty { return Self.message(reverted) }
        }
        return releaseManager.rejectionReason(for: folder)
    }

    private static func message(_ reverted: RevertedFiles) -> String {
        let omittedCount = reverted.count - reverted.paths.count
        let paths =
            reverted.paths.map(TerminalText.escape).joined(separator: ", ")
            + (omittedCount > 0 ? " and \(omittedCount) more" : "")
        return
            "the site folder would undo newer changes. In the current release, these files have changed or are gone: "
            + "\(paths). Nothing was published. To get the current release into the folder, run `bramble checkout`. To publish the "
            + "folder exactly as it is, run `bramble publish --force`."
    }
}
