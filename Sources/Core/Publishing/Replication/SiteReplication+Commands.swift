public import ClusterState
public import Releases
public import Wire

/// User commands, and the results that the daemon reports back.
extension SiteReplication {
    /// The highest known release number, including releases that are not served yet.
    var highestNumber: UInt64 {
        let peerNumbers = compatiblePeers.flatMap { [$0.status.served?.number, $0.status.target?.edition.number] }
        let localNumbers = [served?.number, target?.edition.number, releaseList.current?.edition.number]
        return (peerNumbers + localNumbers).compactMap { $0 }.max() ?? 0
    }

    /// A source builds by itself, also on a card that has missed the owner's later decisions. If its build loses against
    /// that of an older commit, it builds again.
    func clock(for release: PublishedRelease) -> HybridClock {
        release.edition.number == 0 && !release.isDraft && SourceOrigin(release.origin) != nil ? clock.logical : clock
    }

    /// Publishes a release that is completely on this node's disk, for all nodes to serve.
    /// - Parameter release: The release. Its number is assigned here.
    /// - Parameter stamp: The place of a change that no person is making on this node now.
    /// - Returns: The release with its number.
    public mutating func publish(
        _ release: PublishedRelease, stamp: CausalStamp? = nil, at now: Instant
    ) -> (release: PublishedRelease, actions: [Action]) {
        let new = release.renumbered(
            highestNumber + 1, by: node, stamp: stamp ?? clock(for: release).stamp(after: mainOrder.all))
        var actions: [Action] = []
        setTarget(to: new, isOnDisk: true, at: now, into: &actions)
        return (new, actions + reconcile(at: now))
    }

    /// Republishes a listed release under a new number. Nodes that lack it, including this one, fetch it first.
    public mutating func rollBack(
        to release: PublishedRelease, at now: Instant
    ) -> (release: PublishedRelease, actions: [Action]) {
        let new = release.renumbered(highestNumber + 1, by: node, stamp: clock.stamp(after: mainOrder.all))
        var actions: [Action] = []
        setTarget(to: new, isOnDisk: false, at: now, into: &actions)
        return (new, actions + reconcile(at: now))
    }

    /// Sets the releases that are completely on this node's disk.
    public mutating func setStoredReleases(_ releases: [ReleaseID], at now: Instant) -> [Action] {
        guard storedReleases != Set(releases) || !prefetch.hasDiskInventory else { return [] }
        (storedReleases, prefetch.hasDiskInventory) = (Set(releases), true)
        return reconcile(at: now)
    }

    /// Sets the local site that was read from the node's site folder; nil if there is none.
    public mutating func setLocalSite(_ site: LocalSite?, at now: Instant) -> [Action] {
        (localSite, folderRelease) = (site, site?.release.edition.release ?? folderRelease)
        return reconcile(at: now)
    }

    /// Gives the local site its metadata, if a corrupt state file has left only its ID.
    public mutating func describeLocalSite(as release: PublishedRelease, at now: Instant) -> [Action] {
        guard localSite?.release == PublishedRelease(release.edition) else { return [] }
        localSite = LocalSite(release, isPackaged: false)
        return reconcile(at: now)
    }

    /// Adds the object store's releases from before replication began to the release list, without numbers.
    public mutating func importReleases(_ releases: [PublishedRelease], at now: Instant) -> [Action] {
        for release in releases { addToList(release.unnumbered) }
        return reconcile(at: now)
    }

    // MARK: - Results from the daemon

    /// Records that the fetched release is completely on disk.
    public mutating func fetchCompleted(_ release: ReleaseID, at now: Instant) -> [Action] {
        guard target?.edition.release == release, case .fetching = targetState else { return [] }
        targetState = .persisting
        activeFetch = nil
        // The disk accepts writes again, so a failed write needn't wait for its backoff.
        if stateWrites.retryAt != nil { stateWrites.retryAt = now }
        return reconcile(at: now)
    }

    /// Records how many bytes of the target are still missing.
    public mutating func updateFetchProgress(_ missingBytes: UInt64, of release: ReleaseID, at now: Instant) -> [Action]
    {
        guard target?.edition.release == release, case .fetching(let before) = targetState, before != missingBytes
        else { return [] }
        targetState = .fetching(missingBytes)
        return reconcile(at: now)
    }

    /// Records that a release could not be fetched or activated, and schedules a retry.
    public mutating func releaseFailed(_ release: ReleaseID, _ problem: SiteProblem, at now: Instant) -> [Action] {
        if activating?.edition.release == release { activating = nil }
        guard let target, target.edition.release == release, served != target.edition else { return reconcile(at: now) }
        let isNewProblem = if case .stuck(problem, _) = targetState { false } else { true }
        (targetState, activeFetch) = (.stuck(problem, until: now.advanced(by: nextBackoff(problem))), nil)
        return (isNewProblem && problem != .unreachable ? [.report(.stuck(target, problem))] : []) + reconcile(at: now)
    }

    /// Counts a failure and returns the delay before the retry. Disk failures back off, because each attempt wears the
    /// disk.
    private mutating func nextBackoff(_ problem: SiteProblem) -> Duration {
        if problem == .unreachable { return .seconds(2) }
        storageFailures = min(storageFailures + 1, problem == .damaged ? 8 : 4)
        // A node that serves nothing must notice soon when space has been freed.
        return .seconds(1 << (problem == .noSpace && isBehind ? min(storageFailures, 2) : storageFailures))
    }

    /// Records that the daemon now serves this edition.
    public mutating func activationCompleted(_ edition: Edition, at now: Instant) -> [Action] {
        guard let release = activating, release.edition == edition else { return [] }
        listActivated(release, isFirst: served == nil)
        (served, activating, storageFailures) = (edition, nil, 0)
        storedReleases.insert(edition.release)
        return [.report(.live(release))] + reconcile(at: now)
    }

    /// Lists a release that has gone live, and the local site that the first one replaces.
    mutating func listActivated(_ release: PublishedRelease, isFirst: Bool) {
        if isFirst, let localSite, !localSite.isPackaged, localSite.release.edition.release != release.edition.release {
            addToList(localSite.release.unnumbered)
        }
        addToList(release)
    }

    /// Records that the `Action.persist` with this sequence number has reached the disk.
    /// - Parameter isVolatile: Whether the file is only in memory, because the card has failed.
    public mutating func persistCompleted(_ sequence: UInt32, isVolatile: Bool = false, at now: Instant) -> [Action] {
        guard sequence > stateWrites.persistedSequence, sequence <= stateWrites.requestedSequence else { return [] }
        stateWrites.complete(sequence, isVolatile: isVolatile)
        return reconcile(at: now)
    }

    /// Records that the `Action.persist` with this sequence number failed, and schedules a retry.
    public mutating func persistFailed(_ sequence: UInt32, at now: Instant) -> [Action] {
        guard sequence == stateWrites.requestedSequence, sequence > stateWrites.persistedSequence else { return [] }
        stateWrites.fail(retryingAt: now.advanced(by: nextBackoff(.noSpace)))
        return reconcile(at: now)
    }

    /// Adds a release to its site's list on every node.
    mutating func addToList(_ release: PublishedRelease) {
        replica.establishOrigin()
        guard let record = ReleaseList.record(of: release), replica.insert(record) else { return }
        pruneReleases()
    }

    /// Removes a release from its site's list on every node.
    /// - Returns: Nil if the release is not listed or is the current one.
    public mutating func remove(_ release: ReleaseID, of site: HostName? = nil, at now: Instant) -> [Action]? {
        let before = refreshedListedIDs()
        let listed = releaseList(of: site).releases.filter { $0.edition.release == release }
        let current =
            site == nil ? [served?.release, target?.edition.release] : [releaseList(of: site).current?.edition.release]
        guard !listed.isEmpty, !current.contains(release) else { return nil }
        for release in listed { replica.set(ReleaseList.recordName(of: release), to: nil) }
        return deleteUnlisted(since: before) + reconcile(at: now)
    }
}
