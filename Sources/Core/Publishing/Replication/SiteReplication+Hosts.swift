public import ClusterState
public import Releases
public import Wire

/// Replication of hosted sites, which are served for one host name instead of the main site.
///
/// Each hosted site has its own release list. The release with the highest number is the current one.
///
/// A new release is first listed without a number, so that all nodes fetch it. Once they have it, the publishing node
/// assigns the next number, and that record makes every node activate it. After a partition, `ListRepair` gives the
/// latest publication the highest number.
extension SiteReplication {
    /// A hosted site's release that is being replicated before it becomes current.
    struct Rollout: Hashable, Sendable {
        let release: PublishedRelease
        let stamp: CausalStamp?
        let startedAt: Instant
    }

    /// How long to wait for a peer's first status.
    private static let rolloutStatusTimeout = Duration.seconds(2)
    /// How long to wait for a peer to fetch the release, before the size-dependent transfer time is added.
    private static let baseRolloutTimeout = Duration.seconds(30)

    /// The listed releases of all sites, which this node should have on disk.
    var allReleases: [PublishedRelease] { releaseList.releases + lists.hosted.lists.flatMap(\.releases) }

    /// Returns the release list of a hosted site, or of the main site for nil.
    func releaseList(of host: HostName?) -> ReleaseList { ReleaseList(records, of: host) }

    /// Whether any host has its own site.
    public var hasHostedSites: Bool { !lists.hosted.lists.isEmpty }

    /// Whether a peer has a later release of a hosted site than this node. Apps' programs don't count.
    public var lacksHostedSite: Bool {
        prefetch.hasDiskInventory && servedHostedSites.contains { $0.isStale && AppSite.app(of: $0.host) == nil }
    }

    /// Rebuilds the cache of release lists if the records' digest has changed.
    mutating func refreshLists() {
        if records.digest != lists.digest { lists = (ReleaseList(records), HostedSites(records), records.digest) }
    }

    /// Refreshes the cache of release lists, and returns the IDs of the listed releases of all sites.
    mutating func refreshedListedIDs() -> Set<ReleaseID> {
        refreshLists()
        return Set(allReleases.map(\.edition.release))
    }

    /// Removes the releases that were listed `before` and no longer are from `storedReleases`, and returns the action
    /// that deletes them from disk.
    mutating func deleteUnlisted(since before: Set<ReleaseID>) -> [Action] {
        let unlisted = before.subtracting(refreshedListedIDs())
        storedReleases.subtract(unlisted)
        return unlisted.isEmpty ? [] : [.deleteReleases(unlisted.sorted())]
    }

    // MARK: - User commands

    /// Starts publishing a release as the site of the host `release.site`. The release must be on this node's disk or
    /// listed. Does nothing if there are too many sites, or if a peer's version lacks hosted sites.
    /// - Parameter stamp: The place of a change that no person is making on this node now.
    public mutating func startRollout(_ release: PublishedRelease, stamp: CausalStamp? = nil, at now: Instant)
        -> [Action]
    {
        guard let host = release.site, HostedSites.hasCapacity(lists.hosted.lists, forHost: host),
            compatiblePeers.allSatisfy(\.status.supportsHostedSites)
        else {
            return []
        }
        replica.establishOrigin()
        storedReleases.insert(release.edition.release)
        // The new rollout replaces one that is still pending.
        let superseded = rollouts[host]?.release.renumbered(0, by: node)
        rollouts[host] = Rollout(release: release, stamp: stamp, startedAt: now)
        if let superseded, superseded.edition.release != release.edition.release {
            replica.set(ReleaseList.recordName(of: superseded), to: nil)
        }
        let isListed = releaseList(of: host).releases.contains { $0.edition.release == release.edition.release }
        let actions = isListed ? [] : listUnnumbered(release.renumbered(0, by: node))
        return actions + reconcile(at: now)
    }

    /// Republishes an earlier release of a hosted site. Does nothing unless `release` is still the current one.
    public mutating func rollBack(
        from release: ReleaseID, to earlier: ReleaseID, of host: HostName, at now: Instant
    ) -> [Action] {
        let list = releaseList(of: host)
        guard list.current?.edition.release == release,
            let earlier = list.releases.first(where: { $0.edition.release == earlier })
        else { return [] }
        return startRollout(earlier, stamp: clock.logical.stamp(after: list.stamps), at: now)
    }

    /// Removes a host's own site on every node, so that the host serves the main site again.
    /// - Parameter stamp: The place of a removal from another home.
    /// - Returns: Nil if the host has no site of its own.
    public mutating func removeSite(of host: HostName, stamp: CausalStamp? = nil, at now: Instant) -> [Action]? {
        let (before, list) = (refreshedListedIDs(), releaseList(of: host))
        guard !list.releases.isEmpty else { return nil }
        rollouts[host] = nil
        // Each unnumbered release gets its own tombstone. One range tombstone covers all numbers up to the highest,
        // including releases that only an offline node still lists.
        for release in list.releases where release.edition.number == 0 {
            replica.set(ReleaseList.recordName(of: release), to: nil)
        }
        SiteRemoval(host: host, number: list.highestNumber, stamp: stamp ?? clock.stamp(removing: list.stamps)).write(
            to: &replica)
        pruneReleases()
        return deleteUnlisted(since: before) + reconcile(at: now)
    }

    // MARK: - Reconciliation

    /// Makes each pending release current once this node and its peers have it.
    ///
    /// Dead and incompatible peers are skipped, as are peers that can't store it or, except for the leader, time out.
    mutating func completeRollouts(at now: Instant, into actions: inout [Action]) {
        refreshLists()
        for (host, rollout) in rollouts.sorted(by: { $0.key < $1.key }) {
            let id = rollout.release.edition.release
            guard releaseList(of: host).releases.contains(where: { $0.edition.release == id }) else {
                // The release was removed in the meantime.
                rollouts[host] = nil
                continue
            }
            guard storedReleases.contains(id), peers.allSatisfy({ isDoneWaiting($0.key, $0.value, rollout, at: now) })
            else {
                scheduleReconcile(at: now.advanced(by: .milliseconds(500)))
                continue
            }
            rollouts[host] = nil
            let list = releaseList(of: host)
            let new = rollout.release.renumbered(
                list.highestNumber + 1, by: node,
                stamp: rollout.stamp ?? clock(for: rollout.release).stamp(after: list.stamps))
            let before = refreshedListedIDs()
            guard let record = ReleaseList.record(of: new), replica.insert(record) else { continue }
            pruneReleases()
            actions += deleteUnlisted(since: before) + [.report(.live(new))]
        }
        refreshLists()
    }

    /// Whether a rollout no longer has to wait for this peer.
    private func isDoneWaiting(_ node: NodeID, _ peer: PeerReplica, _ rollout: Rollout, at now: Instant) -> Bool {
        let id = rollout.release.edition.release
        guard peer.member.isAlive else { return true }
        guard let status = peer.status else { return peer.firstSeen.advanced(by: Self.rolloutStatusTimeout) <= now }
        guard replica.isCompatible(with: status.records.lineage) else { return true }
        if status.hasOnDisk(id) { return true }
        let cannotStore = [.noSpace, .diskFailure].contains(status.problem(fetching: id))
        // Clients connect to the leader, so it must be able to relay their requests. After a timeout, that is unknown.
        if node == leader { return cannotStore && (status.hostedProblem != nil || status.records.storage != nil) }
        let timeout = Self.baseRolloutTimeout + rollout.release.maxTransferDuration
        return cannotStore || rollout.startedAt.advanced(by: timeout) <= now
    }

    /// Chooses the release to serve for each hosted site, and emits `serveHosts` if the result has changed.
    ///
    /// The choice is the highest-numbered release that is on this node's disk or already being served.
    mutating func updateHostedSites(into actions: inout [Action]) {
        refreshLists()
        let statuses = compatiblePeers.map(\.status)
        var sites: [HostedSite] = []
        for list in lists.hosted.lists {
            guard let host = list.site, list.current != nil else { continue }
            let numbered = list.releases.filter { $0.edition.number > 0 }
            // Keep serving the active release even if one of its files is corrupt: that file is being fetched again.
            let activeEdition = servedHostedSites.first { $0.host == host }?.release?.edition
            let local = numbered.first { storedReleases.contains($0.edition.release) || $0.edition == activeEdition }
            // The local release is stale only if a present peer has a later one.
            let latest = numbered.first { release in
                release == local || statuses.contains { $0.hasOnDisk(release.edition.release) }
            }
            sites.append(HostedSite(host: host, release: local, isStale: latest != local))
        }
        guard sites != servedHostedSites else { return }
        servedHostedSites = sites
        actions.append(.serveHosts(sites))
    }
}

extension SiteReport {
    /// Whether this host already has its own site or the limit allows another one.
    public func hasCapacity(for host: HostName) -> Bool {
        HostedSites.hasCapacity(hosts, forHost: host)
    }
}
