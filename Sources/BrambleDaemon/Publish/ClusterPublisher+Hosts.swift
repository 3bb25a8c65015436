internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Sites of hosts beside the main one.
extension ClusterPublisher {
    /// How long nothing may happen after the last node should have had it.
    private static let patience = Duration.seconds(40)

    /// Publishes what came in by a command as the site of a host, and waits until it is live.
    func publish(
        _ site: ImportedSite, _ wish: PublishWish, at host: HostName, tell: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        let id = site.manifest.id
        holder.hold(id)
        guard let node = facts.now.node else {
            return refuse(id, "This node isn't ready yet. Try again in a few seconds.")
        }
        let known = node.site
        if let old = known.nodes.first(where: { !$0.knowsHosts }) {
            let name = node.members.first { $0.id == old.node }?.info.name ?? old.node.short
            return refuse(
                id,
                "\(VisibleText.of(name)) has an earlier version of Bramble, which shows the main site everywhere. Update it first."
            )
        }
        let current = known.hosts.first { $0.site == host }?.current?.edition
        do throws(StoreError) {
            try holder.store.keep(site.manifest)
            // A file of it may have been damaged, and has just come again.
            holder.closeGaps(with: id)
            mailbox.post(.site { $0.collected(id, at: $1) })
        } catch {
            return refuse(id, error)
        }
        if !wish.isForced,
            let objection = SiteGenerator.of(site.manifest, in: holder.store)?.refusal
                ?? holder.objection(to: site.manifest, after: current?.release)
                ?? holder.firstObjection(to: site.manifest, after: current?.release)
        {
            return refuse(id, objection.prefix(1).uppercased() + objection.dropFirst())
        }
        guard known.hasRoom(for: host) else {
            return refuse(
                id,
                "There are already \(HostedSites.most) sites besides the main one, and a cluster can't have more. `bramble sites remove` "
                    + "removes one.")
        }
        guard tell(.staged(nodes: 1, of: known.nodes.count)) else { return refuse(id, Self.nobodyWaits) }
        var release = Self.release(site.manifest, origin: wish.origin)
        release.site = host
        var outcome: PublishOutcome
        if wish.isDraft == true {
            outcome = draft(release, tell: tell)
        } else if let current, current.release == id {
            outcome = .done(number: current.number, release: id, nodes: known.holders(of: id), isUnchanged: true)
        } else {
            outcome = launch(release, after: current, tell: tell)
        }
        outcome.site = host.description
        return outcome
    }

    private func launch(
        _ release: PublishedRelease, after before: Edition?, tell: @Sendable (PublishProgress) -> Bool
    ) -> PublishOutcome {
        let id = release.edition.release
        mailbox.post(.site { $0.launch(release, at: $1) })
        let end = MonotonicClock.now().advanced(
            by: Self.patience + release.longestTransfer)
        while true {
            usleep(UInt32(Self.step.wholeNanoseconds / 1000))
            guard let node = facts.now.node else { continue }
            let (site, nodes) = (node.site, node.site.holders(of: id))
            guard tell(.staged(nodes: nodes, of: site.nodes.count)) else { return .refused(Self.nobodyWaits) }
            let current = site.hosts.first { $0.site == release.site }?.current?.edition
            if let current, current.number > before?.number ?? 0 {
                guard current.release == id else {
                    return .refused(
                        "Release \(current) was published meanwhile, and is the one that goes live. To publish yours all the same, run "
                            + "the command again.")
                }
                return .done(
                    number: current.number, release: id, nodes: nodes, missing: Latecomers.list(lacking: id, in: node))
            }
            guard MonotonicClock.now() < end else {
                let missing = Latecomers.list(lacking: id, in: node).joined(separator: "; ")
                return .refused(
                    "The site isn't live yet, because it's not on \(missing). The nodes carry on: `bramble sites` shows the result."
                )
            }
        }
    }
}

extension SiteReport {
    /// How many nodes have all files of a release.
    fileprivate func holders(of release: ReleaseID) -> Int { nodes.count { $0.holds(release) } }
}
