public import ClusterState
internal import Releases
public import Wire

/// The releases of one site in a backup, and how they enter a cluster. They must be on this node's disk by then.
///
/// A site that has never had a release here gets the backup's list, with its numbers and drafts. Any other site gets
/// the current release under a new number, so that a rollback undoes the restore.
public struct SavedSite: Hashable, Sendable {
    /// The host; nil for the main site.
    public let host: HostName?
    /// The release that was served; nil if the site only had drafts.
    public var current: PublishedRelease?
    /// The other releases and the drafts, newest first.
    public var others: [PublishedRelease]

    /// Creates a site.
    public init(host: HostName?, current: PublishedRelease?, others: [PublishedRelease]) {
        (self.host, self.current, self.others) = (host, current, others)
    }

    /// Returns the main site and the hosted ones of a saved state.
    public static func all(in saved: SiteReplication) -> [SavedSite] {
        let current = saved.target
        let main = SavedSite(
            host: nil, current: current, others: saved.releaseList.releases.filter { $0.edition != current?.edition })
        return [main]
            + HostedSites(saved.records).lists.map { list in
                // A hosted site's release without a number was still on its way.
                let others = list.releases.filter { $0 != list.current && ($0.isDraft || $0.edition.number > 0) }
                return SavedSite(host: list.site, current: list.current, others: others)
            }
    }

    /// Whether this site has never had a numbered release in the cluster.
    public func isNew(in replication: SiteReplication) -> Bool { replication.nextNumber(of: host) == 1 }

    /// Starts making the current release live.
    /// - Parameter time: Seconds since 1970; 0 if the clock isn't set.
    public func publishCurrent(in replication: inout SiteReplication, time: UInt64, at now: Instant)
        -> [SiteReplication.Action]
    {
        guard var release = current else { return [] }
        guard isNew(in: replication), release.edition.number > 0 else {
            (release.time, release.origin) = (time, "restored from a backup")
            return host == nil
                ? replication.publish(release, at: now).actions : replication.startRollout(release, at: now)
        }
        release = release.renumbered(release.edition.number, by: replication.node, stamp: release.stamp)
        guard host == nil else { return Self.list([release], in: &replication, at: now) }
        var actions: [SiteReplication.Action] = []
        replication.setTarget(to: release, isOnDisk: true, at: now, into: &actions)
        return actions + replication.reconcile(at: now)
    }

    /// Returns the other releases that go on the list.
    /// - Parameter wasNew: What ``isNew(in:)`` returned before the restore.
    public func othersToList(wasNew: Bool) -> [PublishedRelease] {
        let number = current?.edition.number ?? 0
        guard wasNew else { return host == nil ? others.filter { !$0.isDraft }.map(\.unnumbered) : [] }
        return others.map { $0.isDraft || $0.edition.number < number ? $0 : $0.unnumbered }
    }

    /// Puts releases on their sites' lists as they are, unless such an entry would only repeat a listed release.
    public static func list(_ releases: [PublishedRelease], in replication: inout SiteReplication, at now: Instant)
        -> [SiteReplication.Action]
    {
        var actions: [SiteReplication.Action] = []
        for release in releases.reversed() {
            let id = release.edition.release
            replication.storedReleases.insert(id)
            if let key = release.draftKey {
                actions += replication.addDraft(release, key: key, at: now).actions
            } else if release.edition.number > 0
                || !replication.releaseList(of: release.site).releases.contains(where: { $0.edition.release == id })
            {
                replication.addToList(release)
            }
        }
        return actions + replication.reconcile(at: now)
    }
}

extension SiteReplication {
    /// Creates the state of a cluster that is gone, only to look at it.
    /// - Parameter main: The main site's current release.
    public init(saved records: SharedRecords, main: PublishedRelease?) {
        let session = Session(node: NodeID(high: 0, low: 0), bootCounter: 0, salt: 0)
        self.init(session, keyFingerprints: [], persisted: nil, active: nil)
        replica = RecordReplica(node: session.node, keyFingerprint: 0, records: records)
        (served, target) = (main?.edition, main)
    }
}
