public import Releases
public import Wire

/// What people ask, and what the shell tells.
extension SiteAgreement {
    /// The highest number that is known, also of a release that is not served yet.
    var highestNumber: UInt64 {
        let heard = standings.flatMap { [$0.standing.served?.number, $0.standing.goal?.edition.number] }
        return (heard + [served?.number, goal?.edition.number, list.current?.edition.number]).compactMap { $0 }.max()
            ?? 0
    }

    /// Publishes a release that is whole on this node's disk: everybody is to serve it.
    /// - Parameter release: what it is; its number is given here.
    /// - Returns: the release with its number.
    public mutating func publish(
        _ release: PublishedRelease, at now: Instant
    ) -> (release: PublishedRelease, actions: [Action]) {
        let new = release.renumbered(highestNumber + 1, by: node)
        var actions: [Action] = []
        replaceGoal(with: new, isHere: true, at: now, into: &actions)
        return (new, actions + settle(at: now))
    }

    /// Goes back to a release on the list, under a new number: everybody is to serve it. Who lacks it gets it first, this node too.
    public mutating func goBack(
        to release: PublishedRelease, at now: Instant
    ) -> (release: PublishedRelease, actions: [Action]) {
        let new = release.renumbered(highestNumber + 1, by: node)
        var actions: [Action] = []
        replaceGoal(with: new, isHere: false, at: now, into: &actions)
        return (new, actions + settle(at: now))
    }

    /// These releases are whole on this node's disk.
    public mutating func hold(_ releases: [ReleaseID], at now: Instant) -> [Action] {
        guard held != Set(releases) || !collecting.knowsDisk else { return [] }
        (held, collecting.knowsDisk) = (Set(releases), true)
        return settle(at: now)
    }

    /// The site that this node has by itself is this one now; nil: there is none. It comes from the node's folder.
    public mutating func offer(_ site: OwnSite?, at now: Instant) -> [Action] {
        (own, folder) = (site, site?.release.edition.release ?? folder)
        return settle(at: now)
    }

    /// The store has these releases, of a time before nodes shared theirs: they go on the list.
    public mutating func bring(_ releases: [PublishedRelease], at now: Instant) -> [Action] {
        var actions: [Action] = []
        for release in releases { note(release.brought, into: &actions) }
        return actions + settle(at: now)
    }

    // MARK: - What becomes of a fetch

    /// All of a release is on the disk.
    public mutating func staged(_ release: ReleaseID, at now: Instant) -> [Action] {
        guard goal?.edition.release == release, case .fetching = stage else { return [] }
        stage = .noting
        fetching = nil
        // The disk takes data again, so a write that it has refused needn't wait for its backoff.
        if disk.retryAt != nil { disk.retryAt = now }
        return settle(at: now)
    }

    /// So many bytes of it are missing yet.
    public mutating func isMissing(_ bytes: UInt64, of release: ReleaseID, at now: Instant) -> [Action] {
        guard goal?.edition.release == release, case .fetching(let before) = stage, before != bytes else { return [] }
        stage = .fetching(bytes)
        return settle(at: now)
    }

    /// It can't be fetched, or not be served. It is tried again.
    public mutating func failed(_ release: ReleaseID, _ problem: SiteProblem, at now: Instant) -> [Action] {
        if switchingTo?.edition.release == release { switchingTo = nil }
        guard let goal, goal.edition.release == release, served != goal.edition else { return settle(at: now) }
        let isNews = if case .stuck(problem, _) = stage { false } else { true }
        (stage, fetching) = (.stuck(problem, until: now.advanced(by: retryPause(problem))), nil)
        return (isNews && problem != .unreachable ? [.tell(.stuck(goal, problem))] : []) + settle(at: now)
    }

    /// A disk is not tried again and again: each attempt wears it out.
    private mutating func retryPause(_ problem: SiteProblem) -> Duration {
        if problem == .unreachable { return .seconds(2) }
        failures = min(failures + 1, problem == .damaged ? 8 : 4)
        // A node that serves nothing must notice soon when somebody has made room.
        return .seconds(1 << (problem == .noSpace && isBehind ? min(failures, 2) : failures))
    }

    /// The files of what this node should serve are damaged or gone. The others have them; without others, the node's own site
    /// counts.
    public mutating func lost(_ release: ReleaseID, at now: Instant) -> [Action] {
        guard let served, served.release == release else { return [] }
        held.remove(release)
        goal = goal ?? PublishedRelease(served)
        (self.served, stage, fetching, switchingTo) = (nil, .fetching(nil), nil, nil)
        return settle(at: now)
    }

    /// Visitors get this release from now on.
    public mutating func activated(_ edition: Edition, at now: Instant) -> [Action] {
        guard let release = switchingTo, release.edition == edition else { return [] }
        var actions: [Action] = [.tell(.live(release))]
        if served == nil, let own, !own.isPackaged, own.release.edition.release != edition.release {
            note(own.release.brought, into: &actions)
        }
        (served, switchingTo, failures) = (edition, nil, 0)
        held.insert(edition.release)
        note(release, into: &actions)
        return actions + settle(at: now)
    }

    /// What `Action.store` asked for under this number is on the disk.
    public mutating func stored(_ number: UInt32, at now: Instant) -> [Action] {
        guard number > disk.stored, number <= disk.number else { return [] }
        disk.stored = number
        return settle(at: now)
    }

    /// The disk could not keep it.
    public mutating func notStored(_ number: UInt32, at now: Instant) -> [Action] {
        guard number == disk.number, number > disk.stored else { return [] }
        disk.retryAt = now.advanced(by: retryPause(.noSpace))
        return settle(at: now)
    }

    /// Puts a release on the list, here and everywhere.
    mutating func note(_ release: PublishedRelease, into actions: inout [Action]) {
        lineage.begin(under: keyMark)
        guard let record = ReleaseList.record(of: release), records.merge(record) else { return }
        records.shortenReleases()
        actions += hand([record])
    }

    /// Removes a release from the list of its site, on every node; the current one stays.
    /// - Returns: nil if there is none of that name, or it is the current one.
    public mutating func remove(_ release: ReleaseID, of site: HostName? = nil, at now: Instant) -> [Action]? {
        let before = self.listed
        let listed = list(of: site).releases.filter { $0.edition.release == release }
        let current =
            site == nil ? [served?.release, goal?.edition.release] : [list(of: site).current?.edition.release]
        guard !listed.isEmpty, !current.contains(release) else { return nil }
        let gone = listed.compactMap { records.set(ReleaseList.name(of: $0), to: nil, by: node) }
        return hand(gone) + clear(before) + settle(at: now)
    }
}
