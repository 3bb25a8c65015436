internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Wire

/// Drafts: releases that are replicated to all nodes, but served only under a secret URL.
extension ClusterPublisher {
    /// How long the command waits without progress, on top of the transfer time: a large draft is slow to reach each
    /// node.
    private static let draftStallTimeout = Duration.seconds(20)

    /// Turns a stored release into a draft, and waits until every node has it or progress stalls.
    func publishDraft(_ release: PublishedRelease, reportProgress: @Sendable (PublishProgress) -> Bool)
        -> PublishOutcome
    {
        let id = release.edition.release
        let result = LockedOptional<PublishedRelease>()
        var random = SystemRandomNumberGenerator()
        let key = DraftKey(using: &random)
        mailbox.post(
            .updateSite { replication, now in
                let (draft, actions) = replication.addDraft(release, key: key, at: now)
                result.value = draft
                return actions
            })
        let timeout = Self.draftStallTimeout + release.maxTransferDuration
        var (nodes, lastProgressAt) = (0, MonotonicClock.now())
        return waitForOutcome(reportProgress: reportProgress) {
            guard let draft = result.value, let node = daemonState.snapshot.node else {
                return .waiting(.staged(nodes: 1, of: 1))
            }
            guard let key = draft.draftKey else {
                let reason =
                    "This is the same site as release \(draft.edition), so there's no draft of it. To publish it again, run "
                    + "`bramble rollback\(draft.commandArguments)`."
                return .finished(nil, .rejected(reason))
            }
            let (now, nodeCount) = (MonotonicClock.now(), node.site.nodes.count)
            let replicaCount = node.site.nodes.count { $0.hasOnDisk(id) }
            if replicaCount != nodes { (nodes, lastProgressAt) = (replicaCount, now) }
            let progress = PublishProgress.staged(nodes: nodes, of: nodeCount)
            guard nodes == nodeCount && nodes > 0 || lastProgressAt.advanced(by: timeout) <= now else {
                return .waiting(progress)
            }
            let url = "\(SiteURL.make(daemonState.snapshot))/.bramble/draft/\(key)"
            return .finished(
                progress, .draft(id, at: url, nodes: nodes, missing: LaggingNodes.list(lacking: id, in: node)))
        }
    }
}
