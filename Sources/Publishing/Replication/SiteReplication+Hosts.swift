public import Releases
public import Wire

/// Sites of hosts beside the main one: each has a list of releases of its own, and its highest number is what visitors of that host get.
///
/// A new release comes onto the list without a number, so that all nodes get it. When they have it, the node where it was published
/// gives it the next number, and at that word all of them change over. Where a split network has two answers, the higher number
/// counts afterwards, as for the main site.
extension SiteAgreement {
    /// A release that is to be the current one of a host's site.
    struct Launch: Hashable, Sendable {
        let release: PublishedRelease
        let since: Instant
    }

    /// How long a member is waited for that has said nothing, and at least for one that lacks the files.
    private static let silence = Duration.seconds(2)
    private static let leastTime = Duration.seconds(30)

    /// All releases that are to be on this node's disk, of all sites.
    var releases: [PublishedRelease] { list.releases + hosted.sites.lists.flatMap(\.releases) }

    /// The list of a host's site; nil stands for the main site.
    func list(of host: HostName?) -> ReleaseList { ReleaseList(records, of: host) }

    /// Whether hosts have sites of their own.
    public var hasHostedSites: Bool { !hosted.sites.lists.isEmpty }

    /// The sites follow from the records, which seldom change.
    mutating func readHostedSites() {
        if records.mark != hosted.mark { hosted = (HostedSites(records), records.mark) }
    }

    /// The names of all listed releases.
    var listed: Set<ReleaseID> {
        mutating get {
            readHostedSites()
            return Set(releases.map(\.edition.release))
        }
    }

    /// Lets the files go of what was on a list before, and is on none now.
    mutating func clear(_ before: Set<ReleaseID>) -> [Action] {
        let gone = before.subtracting(listed)
        held.subtract(gone)
        return gone.isEmpty ? [] : [.clear(gone.sorted())]
    }

    // MARK: - What people ask

    /// Publishes a release that is whole on this node's disk, or one of the list, as the site of a host: `release.site`.
    public mutating func launch(_ release: PublishedRelease, at now: Instant) -> [Action] {
        guard let host = release.site, HostedSites.have(hosted.sites.lists, roomFor: host),
            standings.allSatisfy(\.standing.knowsHosts)
        else {
            return []
        }
        lineage.begin(under: keyMark)
        held.insert(release.edition.release)
        // What was on its way before is not wanted any more.
        let former = launches[host]?.release.renumbered(0, by: node)
        launches[host] = Launch(release: release, since: now)
        var actions: [Action] = []
        if let former, former.edition.release != release.edition.release {
            actions += hand([records.set(ReleaseList.name(of: former), to: nil, by: node)].compactMap { $0 })
        }
        let isListed = list(of: host).releases.contains { $0.edition.release == release.edition.release }
        if !isListed { actions += list(release.renumbered(0, by: node)) }
        return actions + settle(at: now)
    }

    /// Publishes an earlier release of a host's site anew, if `release` is still the current one.
    public mutating func goBack(
        from release: ReleaseID, to earlier: ReleaseID, of host: HostName, at now: Instant
    ) -> [Action] {
        let list = list(of: host)
        guard list.current?.edition.release == release,
            let earlier = list.releases.first(where: { $0.edition.release == earlier })
        else { return [] }
        return launch(earlier, at: now)
    }

    /// Has a host show the main site again, on every node.
    /// - Returns: nil if it has no site of its own.
    public mutating func removeSite(of host: HostName, at now: Instant) -> [Action]? {
        let (before, list) = (listed, list(of: host))
        guard !list.releases.isEmpty else { return nil }
        launches[host] = nil
        // Those without a number one by one, and all others together: a node that is off may have more of them.
        var gone = list.releases.filter { $0.edition.number == 0 }.map {
            records.set(ReleaseList.name(of: $0), to: nil, by: node)
        }
        let end = HostedSites.endName(ReleaseList.kind(of: host))
        gone.append(records.set(end, to: HostedSites.end(list.highestNumber, of: host), by: node))
        records.shortenReleases()
        return hand(gone.compactMap { $0 }) + clear(before) + settle(at: now)
    }

    // MARK: - Conclusions

    /// Makes those releases current that all others have, or have had enough time for.
    mutating func launchSites(at now: Instant, into actions: inout [Action]) {
        readHostedSites()
        for (host, launch) in launches.sorted(by: { $0.key < $1.key }) {
            let id = launch.release.edition.release
            guard list(of: host).releases.contains(where: { $0.edition.release == id }) else {
                // Somebody has removed it.
                launches[host] = nil
                continue
            }
            guard held.contains(id), peers.allSatisfy({ isDone($0.key, $0.value, launch, at: now) }) else {
                look(at: now.advanced(by: .milliseconds(500)))
                continue
            }
            launches[host] = nil
            let new = launch.release.renumbered(list(of: host).highestNumber + 1, by: node)
            let before = listed
            guard let record = ReleaseList.record(of: new), records.merge(record) else { continue }
            records.shortenReleases()
            actions += hand([record]) + clear(before) + [.tell(.live(new))]
        }
        readHostedSites()
    }

    /// Whether nobody need wait for a member any more, which is to get a release.
    private func isDone(_ node: NodeID, _ peer: KnownNode, _ launch: Launch, at now: Instant) -> Bool {
        let id = launch.release.edition.release
        guard peer.member.isAlive else { return true }
        guard let standing = peer.standing else { return peer.since.advanced(by: Self.silence) <= now }
        guard lineage.verdict(on: standing.lineage) == .same else { return true }
        // Visitors come to the leader: without it, they would see nothing.
        if standing.holds(id) || node == leader { return standing.holds(id) }
        let longest = Self.leastTime + launch.release.longestTransfer
        return standing.lacksRoom(for: id) || launch.since.advanced(by: longest) <= now
    }

    /// Tells the shell which hosts have a site, if that has changed.
    mutating func serveHosts(into actions: inout [Action]) {
        readHostedSites()
        let present = standings.map(\.standing)
        var sites: [HostedSite] = []
        for list in hosted.sites.lists {
            guard let host = list.site, list.current != nil else { continue }
            let numbered = list.releases.filter { $0.edition.number > 0 }
            // What visitors get stays although a file of it is damaged: that is on its way.
            let shown = shownSites.first { $0.host == host }?.release?.edition
            let own = numbered.first { held.contains($0.edition.release) || $0.edition == shown }
            // As long as nobody is there who has a later one, the latest that is here counts.
            let latest = numbered.first { release in
                release == own || present.contains { $0.holds(release.edition.release) }
            }
            sites.append(HostedSite(host: host, release: own, isOld: latest != own))
        }
        guard sites != shownSites else { return }
        shownSites = sites
        actions.append(.serveHosts(sites))
    }
}

extension SiteReport {
    /// Whether one more host can have a site of its own.
    public func hasRoom(for host: HostName) -> Bool {
        HostedSites.have(hosts, roomFor: host)
    }
}
