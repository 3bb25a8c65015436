public import Releases
public import Wire

/// What people ask, and what the shell tells.
extension SiteReplication {
    /// The highest number that is known, also of a release that is not served yet.
    var highestNumber: UInt64 {
        let peerNumbers = compatiblePeers.flatMap { [$0.standing.served?.number, $0.standing.target?.edition.number] }
        return (peerNumbers + [served?.number, target?.edition.number, releaseList.current?.edition.number]).compactMap
        { $0 }.max()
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
        setTarget(to: new, isOnDisk: true, at: now, into: &actions)
        return (new, actions + reconcile(at: now))
    }

    /// Goes back to a release on the list, under a new number: everybody is to serve it. Who lacks it gets it first, this node too.
    public mutating func rollBack(
        to release: PublishedRelease, at now: Instant
    ) -> (release: PublishedRelease, actions: [Action]) {
        let new = release.renumbered(highestNumber + 1, by: node)
        var actions: [Action] = []
        setTarget(to: new, isOnDisk: false, at: now, into: &actions)
        return (new, actions + reconcile(at: now))
    }

    /// These releases are whole on this node's disk.
    public mutating func setStoredReleases(_ releases: [ReleaseID], at now: Instant) -> [Action] {
        guard storedReleases != Set(releases) || !prefetch.hasDiskInventory else { return [] }
        (storedReleases, prefetch.hasDiskInventory) = (Set(releases), true)
        return reconcile(at: now)
    }

    /// The site that this node has by itself is this one now; nil: there is none. It comes from the node's folder.
    public mutating func setLocalSite(_ site: LocalSite?, at now: Instant) -> [Action] {
        (localSite, folderRelease) = (site, site?.release.edition.release ?? folderRelease)
        return reconcile(at: now)
    }

    /// The store has these releases, of a time before nodes shared theirs: they go on the list.
    public mutating func importReleases(_ releases: [PublishedRelease], at now: Instant) -> [Action] {
        var actions: [Action] = []
        for release in releases { addToList(release.unnumbered, into: &actions) }
        return actions + reconcile(at: now)
    }

    // MARK: - What becomes of a fetch

    /// All of a release is on the disk.
    public mutating func fetchCompleted(_ release: ReleaseID, at now: Instant) -> [Action] {
        guard target?.edition.release == release, case .fetching = targetState else { return [] }
        targetState = .persisting
        activeFetch = nil
        // The disk takes data again, so a write that it has refused needn't wait for its backoff.
        if persistence.retryAt != nil { persistence.retryAt = now }
        return reconcile(at: now)
    }

    /// So many bytes of it are missing yet.
    public mutating func updateFetchProgress(_ missingBytes: UInt64, of release: ReleaseID, at now: Instant) -> [Action]
    {
        guard target?.edition.release == release, case .fetching(let before) = targetState, before != missingBytes
        else { return [] }
        targetState = .fetching(missingBytes)
        return reconcile(at: now)
    }

    /// It can't be fetched, or not be served. It is tried again.
    public mutating func releaseFailed(_ release: ReleaseID, _ problem: SiteProblem, at now: Instant) -> [Action] {
        if activating?.edition.release == release { activating = nil }
        guard let target, target.edition.release == release, served != target.edition else { return reconcile(at: now) }
        let isNewProblem = if case .stuck(problem, _) = targetState { false } else { true }
        (targetState, activeFetch) = (.stuck(problem, until: now.advanced(by: nextBackoff(problem))), nil)
        return (isNewProblem && problem != .unreachable ? [.report(.stuck(target, problem))] : []) + reconcile(at: now)
    }

    /// A disk is not tried again and again: each attempt wears it out.
    private mutating func nextBackoff(_ problem: SiteProblem) -> Duration {
        if problem == .unreachable { return .seconds(2) }
        storageFailures = min(storageFailures + 1, problem == .damaged ? 8 : 4)
        // A node that serves nothing must notice soon when somebody has made room.
        return .seconds(1 << (problem == .noSpace && isBehind ? min(storageFailures, 2) : storageFailures))
    }

    /// The files of what this node should serve are damaged or gone. The others have them; without others, the node's own site
    /// counts.
    public mutating func releaseLost(_ release: ReleaseID, at now: Instant) -> [Action] {
        guard let served, served.release == release else { return [] }
        storedReleases.remove(release)
        target = target ?? PublishedRelease(served)
        (self.served, targetState, activeFetch, activating) = (nil, .fetching(nil), nil, nil)
        return reconcile(at: now)
    }

    /// Visitors get this release from now on.
    public mutating func activationCompleted(_ edition: Edition, at now: Instant) -> [Action] {
        guard let release = activating, release.edition == edition else { return [] }
        var actions: [Action] = [.report(.live(release))]
        if served == nil, let localSite, !localSite.isPackaged, localSite.release.edition.release != edition.release {
            addToList(localSite.release.unnumbered, into: &actions)
        }
        (served, activating, storageFailures) = (edition, nil, 0)
        storedReleases.insert(edition.release)
        addToList(release, into: &actions)
        return actions + reconcile(at: now)
    }

    /// What `Action.store` asked for under this number is on the disk.
    public mutating func persistCompleted(_ sequence: UInt32, at now: Instant) -> [Action] {
        guard sequence > persistence.persistedSequence, sequence <= persistence.requestedSequence else { return [] }
        persistence.persistedSequence = sequence
        return reconcile(at: now)
    }

    /// The disk could not keep it.
    public mutating func persistFailed(_ sequence: UInt32, at now: Instant) -> [Action] {
        guard sequence == persistence.requestedSequence, sequence > persistence.persistedSequence else { return [] }
        persistence.retryAt = now.advanced(by: nextBackoff(.noSpace))
        return reconcile(at: now)
    }

    /// Puts a release on the list, here and everywhere.
    mutating func addToList(_ release: PublishedRelease, into actions: inout [Action]) {
        lineage.establishOrigin(from: keyFingerprint)
        guard let record = ReleaseList.record(of: release), records.merge(record) else { return }
        records.pruneReleases()
        actions += broadcast([record])
    }

    /// Removes a release from the list of its site, on every node; the current one stays.
    /// - Returns: nil if there is none of that name, or it is the current one.
    public mutating func remove(_ release: ReleaseID, of site: HostName? = nil, at now: Instant) -> [Action]? {
        let before = self.listedIDs
        let listed = releaseList(of: site).releases.filter { $0.edition.release == release }
        let current =
            site == nil ? [served?.release, target?.edition.release] : [releaseList(of: site).current?.edition.release]
        guard !listed.isEmpty, !current.contains(release) else { return nil }
        let gone = listed.compactMap { records.set(ReleaseList.recordName(of: $0), to: nil, by: node) }
        return broadcast(gone) + deleteUnlisted(before) + reconcile(at: now)
    }
}
