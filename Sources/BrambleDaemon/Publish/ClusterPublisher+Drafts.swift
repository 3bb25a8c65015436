internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Wire

/// Drafts: all nodes get them, and only those see them who have the address.
extension ClusterPublisher {
    /// How long nothing may happen before the person need wait no longer: a large draft takes its time on each node.
    private static let patience = Duration.seconds(20)

    /// Makes a draft of a release in the store, and waits until every node has it.
    func draft(_ release: PublishedRelease, tell: @Sendable (PublishProgress) -> Bool) -> PublishOutcome {
        let id = release.edition.release
        let given = Promised<PublishedRelease>()
        var random = SystemRandomNumberGenerator()
        let key = DraftKey(using: &random)
        mailbox.post(
            .site { agreement, now in
                let (draft, actions) = agreement.draft(release, key: key, at: now)
                given.value = draft
                return actions
            })
        let longest = Self.patience + release.longestTransfer
        var (nodes, since) = (0, MonotonicClock.now())
        while true {
            usleep(UInt32(Self.step.wholeNanoseconds / 1000))
            guard let draft = given.value, let node = facts.now.node else {
                guard tell(.staged(nodes: 1, of: 1)) else { return .refused(Self.nobodyWaits) }
                continue
            }
            guard let key = draft.draft else {
                return .refused(
                    "This is the same site as release \(draft.edition), so there's no draft of it. To publish it again, run "
                        + "`bramble rollback\(draft.argument)`.")
            }
            let (now, all) = (MonotonicClock.now(), node.site.nodes.count)
            let holders = node.site.nodes.count { $0.holds(id) }
            if holders != nodes { (nodes, since) = (holders, now) }
            guard tell(.staged(nodes: nodes, of: all)) else { return .refused(Self.nobodyWaits) }
            guard nodes == all && nodes > 0 || since.advanced(by: longest) <= now else { continue }
            return .draft(
                id, at: "\(SiteAddress.of(facts.now, port: httpPort))/.bramble/draft/\(key)", nodes: nodes,
                missing: Latecomers.list(lacking: id, in: node))
        }
    }
}
