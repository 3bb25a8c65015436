internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Publishing the sites of virtual hosts.
extension ClusterPublisher {
    /// How long the command waits for activation, on top of the transfer time.
    private static let hostActivationTimeout = Duration.seconds(40)

    /// Publishes an imported site for a virtual host, and waits until it is live.
    func publish(
        _ site: ImportedSite, _ options: PublishOptions, at host: HostName,
        reportProgress: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        let id = site.manifest.id
        releaseManager.pin(id)
        guard let node = daemonState.snapshot.node else {
            return reject(id, "This node isn't ready yet. Try again in a few seconds.")
        }
        let report = node.site
        if let outdatedNode = report.nodes.first(where: { !$0.supportsHostedSites }) {
            let name = node.members.first { $0.id == outdatedNode.node }?.info.name ?? outdatedNode.node.short
            return reject(
                id,
                "\(TerminalText.escape(name)) has an earlier version of Bramble, which shows the main site everywhere. Update it first."
            )
        }
        let current = report.hosts.first { $0.site == host }?.current?.edition
        do throws(StoreError) {
            try releaseManager.store.save(site.manifest)
            // The import may have restored a damaged object.
            releaseManager.markRepaired(by: id)
            mailbox.post(.updateSite { $0.prefetchCompleted(id, at: $1) })
        } catch {
            return reject(id, error)
        }
        if !options.isForced,
            let reason = SiteGenerator.detect(site.manifest, in: releaseManager.store)?.rejectionMessage
                ?? releaseManager.rejectionReason(for: site.manifest, replacing: current?.release)
                ?? releaseManager.firstSiteRejectionReason(for: site.manifest, replacing: current?.release)
        {
            return reject(id, reason.prefix(1).uppercased() + reason.dropFirst())
        }
        guard report.hasCapacity(for: host) else {
            return reject(
                id,
                "There are already \(HostedSites.maxSites) sites besides the main one, and a cluster can't have more. `bramble sites remove` "
                    + "removes one.")
        }
        guard reportProgress(.staged(nodes: 1, of: report.nodes.count)) else {
            return reject(id, Self.clientGoneMessage)
        }
        var release = PublishedRelease(site.manifest, origin: options.origin)
        release.site = host
        var outcome: PublishOutcome
        if options.isDraft == true {
            outcome = publishDraft(release, reportProgress: reportProgress)
        } else if let current, current.release == id {
            outcome = .published(
                number: current.number, release: id, nodes: report.replicaCount(of: id),
                missing: LaggingNodes.list(lacking: id, in: node), isUnchanged: true)
        } else {
            outcome = rollOut(release, after: current, reportProgress: reportProgress)
        }
        outcome.site = host.description
        let snapshot = daemonState.snapshot
        if outcome.number != nil, AppSite.app(of: host) == nil, let node = snapshot.node {
            var advice = SiteNameAdvice(snapshot, node)
            let messages = advice.messages(afterPublishing: host, isFirst: current == nil)
            outcome.note = messages.isEmpty ? nil : messages.joined(separator: " ")
        }
        return outcome
    }

    /// Starts replicating a host's release, and polls until it is live, superseded or timed out.
    private func rollOut(
        _ release: PublishedRelease, after previous: Edition?, reportProgress: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        let id = release.edition.release
        mailbox.post(.updateSite { $0.startRollout(release, at: $1) })
        let deadline = MonotonicClock.now().advanced(
            by: Self.hostActivationTimeout + release.maxTransferDuration)
        return waitForOutcome(reportProgress: reportProgress) {
            guard let node = daemonState.snapshot.node else { return .waiting(nil) }
            let (site, nodes) = (node.site, node.site.replicaCount(of: id))
            let progress = PublishProgress.staged(nodes: nodes, of: site.nodes.count)
            let current = site.hosts.first { $0.site == release.site }?.current?.edition
            if let current, current.number > previous?.number ?? 0 {
                guard current.release == id else {
                    let reason =
                        "Release \(current) was published meanwhile, and is the one that goes live. To publish yours all the same, run "
                        + "the command again."
                    return .finished(progress, .rejected(reason))
                }
                let missing = LaggingNodes.list(lacking: id, in: node)
                return .finished(
                    progress, .published(number: current.number, release: id, nodes: nodes, missing: missing))
            }
            if MonotonicClock.now() < deadline { return .waiting(progress) }
            let missing = LaggingNodes.list(lacking: id, in: node).joined(separator: "; ")
            let reason =
                "The site isn't live yet, because it's not on \(missing). The nodes carry on: `bramble sites` shows the result."
            return .finished(progress, .rejected(reason))
        }
    }
}

extension SiteReport {
    /// The number of nodes that have all files of a release.
    fileprivate func replicaCount(of release: ReleaseID) -> Int { nodes.count { $0.hasOnDisk(release) } }
}
