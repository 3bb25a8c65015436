public import Releases
public import Wire

/// Sites of hosts beside the main one: each has a list of releases of its own, and its highest number is what visitors of that host get.
///
/// A new release comes onto the list without a number, so that all nodes get it. When they have it, the node where it was published
/// gives it the next number, and at that word all of them change over. Where a split network has two answers, the higher number
/// counts afterwards, as for the main site.
extension SiteReplication {
    /// A release that is to be the current one of a host's site.
    struct Rollout: Hashable, Sendable {
        let release: PublishedRelease
        let startedAt: Instant
    }

    /// How long a member is waited for that has said nothing, and at least for one that lacks the files.
    private static let rolloutStatusTimeout = Duration.seconds(2)
    private static let baseRolloutTimeout = Duration.seconds(30)

    /// All releases that are to be on this node's disk, of all sites.
    var allReleases: [PublishedRelease] { releaseList.releases + hosted.sites.lists.flatMap(\.releases) }

    /// The list of a host's site; nil stands for the main site.
    func releaseList(of host: HostName?) -> ReleaseList { ReleaseList(records, of: host) }

    /// Whether hosts have sites of their own.
    public var hasHostedSites: Bool { !hosted.sites.lists.isEmpty }

    /// The sites follow from the records, which seldom change.
    mutating func refreshHostedSites() {
        if records.digest != hosted.mark { hosted = (HostedSites(records), records.digest) }
    }

    /// The names of all listed releases.
    var listedIDs: Set<ReleaseID> {
        mutating get {
            refreshHostedSites()
            return Set(allReleases.map(\.edition.release))
        }
    }

    /// Lets the files go of what was on a list before, and is on none now.
    mutating func deleteUnlisted(_ before: Set<ReleaseID>) -> [Action] {
        let gone = before.subtracting(listedIDs)
        storedReleases.subtract(gone)
        return gone.isEmpty ? [] : [.deleteReleases(gone.sorted())]
    }

    // MARK: - What people ask

    /// Publishes a release that is whole on this node's disk, or one of the list, as the site of a host: `release.site`.
    public mutating func startRollout(_ release: PublishedRelease, at now: Instant) -> [Action] {
        guard let host = release.site, HostedSites.hasCapacity(hosted.sites.lists, forHost: host),
            compatiblePeers.allSatisfy(\.standing.supportsHostedSites)
        else {
            return []
        }
        lineage.establishOrigin(from: keyFingerprint)
        storedReleases.insert(release.edition.release)
        // What was on its way before is not wanted any more.
        let superseded = rollouts[host]?.release.renumbered(0, by: node)
        rollouts[host] = Rollout(release: release, startedAt: now)
        var actions: [Action] = []
        if let superseded, superseded.edition.release != release.edition.release {
            actions += broadcast(
                [records.set(ReleaseList.recordName(of: superseded), to: nil, by: node)].compactMap { $0 })
        }
        let isListed = releaseList(of: host).releases.contains { $0.edition.release == release.edition.release }
        if !isListed { actions += listUnnumbered(release.renumbered(0, by: node)) }
        return actions + reconcile(at: now)
    }

    /// Publishes an earlier release of a host's site anew, if `release` is still the current one.
    public mutating func rollBack(
        from release: ReleaseID, to earlier: ReleaseID, of host: HostName, at now: Instant
    ) -> [Action] {
        let list = releaseList(of: host)
        guard list.current?.edition.release == release,
            let earlier = list.releases.first(where: { $0.edition.release == earlier })
        else { return [] }
        return startRollout(earlier, at: now)
    }

    /// Has a host show the main site again, on every node.
    /// - Returns: nil if it has no site of its own.
    public mutating func removeSite(of host: HostName, at now: Instant) -> [Action]? {
        let (before, list) = (listedIDs, releaseList(of: host))
        guard !list.releases.isEmpty else { return nil }
        rollouts[host] = nil
        // Those without a number one by one, and all others together: a node that is off may have more of them.
        var gone = list.releases.filter { $0.edition.number == 0 }.map {
            records.set(ReleaseList.recordName(of: $0), to: nil, by: node)
        }
        let end = HostedSites.rangeTombstoneName(ReleaseList.kind(of: host))
        gone.append(records.set(end, to: HostedSites.encodeRangeTombstone(list.highestNumber, of: host), by: node))
        records.pruneReleases()
        return broadcast(gone.compactMap { $0 }) + deleteUnlisted(before) + reconcile(at: now)
    }

    // MARK: - Conclusions

    /// Makes those releases current that all others have, or have had enough time for.
    mutating func completeRollouts(at now: Instant, into actions: inout [Action]) {
        refreshHostedSites()
        for (host, rollout) in rollouts.sorted(by: { $0.key < $1.key }) {
            let id = rollout.release.edition.release
            guard releaseList(of: host).releases.contains(where: { $0.edition.release == id }) else {
                // Somebody has removed it.
                rollouts[host] = nil
                continue
            }
            guard storedReleases.contains(id), peers.allSatisfy({ isDoneWaiting($0.key, $0.value, rollout, at: now) })
            else {
                scheduleReconcile(at: now.advanced(by: .milliseconds(500)))
                continue
            }
            rollouts[host] = nil
            let new = rollout.release.renumbered(releaseList(of: host).highestNumber + 1, by: node)
            let before = listedIDs
            guard let record = ReleaseList.record(of: new), records.merge(record) else { continue }
            records.pruneReleases()
            actions += broadcast([record]) + deleteUnlisted(before) + [.report(.live(new))]
        }
        refreshHostedSites()
    }

    /// Whether nobody need wait for a member any more, which is to get a release.
    private func isDoneWaiting(_ node: NodeID, _ peer: PeerReplica, _ rollout: Rollout, at now: Instant) -> Bool {
        let id = rollout.release.edition.release
        guard peer.member.isAlive else { return true }
        guard let status = peer.status else { return peer.firstSeen.advanced(by: Self.rolloutStatusTimeout) <= now }
        guard lineage.relation(to: status.lineage) == .compatible else { return true }
        // Visitors come to the leader: without it, they would see nothing.
        if status.holds(id) || node == leader { return status.holds(id) }
        let timeout = Self.baseRolloutTimeout + rollout.release.maxTransferDuration
        return status.lacksSpace(for: id) || rollout.startedAt.advanced(by: timeout) <= now
    }

    /// Tells the shell which hosts have a site, if that has changed.
    mutating func updateHostedSites(into actions: inout [Action]) {
        refreshHostedSites()
        let statuses = compatiblePeers.map(\.standing)
        var sites: [HostedSite] = []
        for list in hosted.sites.lists {
            guard let host = list.site, list.current != nil else { continue }
            let numbered = list.releases.filter { $0.edition.number > 0 }
            // What visitors get stays although a file of it is damaged: that is on its way.
            let shown = servedHostedSites.first { $0.host == host }?.release?.edition
            let local = numbered.first { storedReleases.contains($0.edition.release) || $0.edition == shown }
            // As long as nobody is there who has a later one, the latest that is here counts.
            let latest = numbered.first { release in
                release == local || statuses.contains { $0.holds(release.edition.release) }
            }
            sites.append(HostedSite(host: host, release: local, isStale: latest != local))
        }
        guard sites != servedHostedSites else { return }
        servedHostedSites = sites
        actions.append(.serveHosts(sites))
    }
}

extension SiteReport {
    /// Whether one more host can have a site of its own.
    public func hasCapacity(for host: HostName) -> Bool {
        HostedSites.hasCapacity(hosts, forHost: host)
    }
}
