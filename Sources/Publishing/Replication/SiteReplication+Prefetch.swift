public import Releases
public import Wire

/// How a node comes to have every release on the list: so each can be gone back to at once, and outlives the node that published
/// it.
///
/// They are fetched one by one, and only while no node is busy with the release that is to be current.
extension SiteReplication {
    /// What is fetched beside the goal.
    struct PrefetchState: Hashable, Sendable {
        /// Why a release has not come.
        struct Failure: Hashable, Sendable {
            let problem: SiteProblem
            let backoff: Duration
            let retryAt: Instant
        }

        /// Whether the shell has said yet what is on the disk.
        var hasDiskInventory = false
        /// What the shell is fetching.
        var release: ReleaseID?
        var failures: [ReleaseID: Failure] = [:]
    }

    /// How long a release is left alone that could not be had, at first and at most.
    private static let prefetchBackoff = (shortest: Duration.seconds(30), longest: Duration.seconds(3600))
    /// The same for what visitors of a host are to get: nothing comes from this node until it is here.
    private static let urgentBackoff = (shortest: Duration.seconds(2), longest: Duration.seconds(60))

    /// Has the shell fetch the next one, or stop.
    mutating func schedulePrefetch(at now: Instant, into actions: inout [Action]) {
        let listed = allReleases.filter { !storedReleases.contains($0.edition.release) }
        let missing = listed.filter(hasPriority) + listed.filter { !hasPriority($0) }
        if let release = prefetch.release {
            let current = missing.first { $0.edition.release == release }
            let isUrgent = missing.first.map(hasPriority) == true && current.map(hasPriority) == false
            guard !isIdle || current == nil || isUrgent else { return }
            prefetch.release = nil
            actions.append(.cancelPrefetch)
        }
        prefetch.failures = prefetch.failures.filter { failure in
            missing.contains { $0.edition.release == failure.key }
        }
        guard prefetch.hasDiskInventory, isIdle else { return }
        let others = compatiblePeers.filter(\.peer.member.isAlive)
        guard !others.contains(where: \.standing.isFetching) else { return }
        for release in missing {
            let id = release.edition.release
            let sources = others.filter { $0.standing.holds(id) }.map(\.node)
            guard !sources.isEmpty else { continue }
            // A release that has become the current one can't wait for as long as before.
            if let failure = prefetch.failures[id], failure.retryAt > now,
                !isCurrentOfHost(id) || failure.backoff <= Self.urgentBackoff.longest
            {
                scheduleReconcile(at: failure.retryAt)
                continue
            }
            prefetch.release = id
            let receivers = others.map(\.node).filter { !sources.contains($0) }
            return actions.append(.prefetch(release, sources: sources, receivers: receivers))
        }
    }

    /// Whether somebody waits for a release: a draft, or what visitors of a host are to get.
    private func hasPriority(_ release: PublishedRelease) -> Bool {
        release.isDraft || release.site != nil && release.edition.number == 0
            || isCurrentOfHost(release.edition.release)
    }

    /// Whether visitors of a host are to get it.
    private func isCurrentOfHost(_ release: ReleaseID) -> Bool {
        hosted.sites.lists.contains { $0.current?.edition.release == release }
    }

    /// Whether this node has nothing more important to do.
    private var isIdle: Bool { targetState == .ready && activating == nil && target?.edition == served && !isBehind }

    /// All of a release has come that `Action.collect` asked for.
    public mutating func prefetchCompleted(_ release: ReleaseID, at now: Instant) -> [Action] {
        storedReleases.insert(release)
        if prefetch.release == release { prefetch.release = nil }
        return reconcile(at: now)
    }

    /// It could not be had. It is tried again after a while, and the next one at once.
    public mutating func prefetchFailed(_ release: ReleaseID, _ problem: SiteProblem, at now: Instant) -> [Action] {
        guard prefetch.release == release else { return [] }
        prefetch.release = nil
        let before = prefetch.failures[release]?.backoff
        let bounds = isCurrentOfHost(release) ? Self.urgentBackoff : Self.prefetchBackoff
        // A disk has no more room a minute later, and each attempt wears it out.
        let backoff =
            problem == .unreachable
            ? min(before.map { $0 + $0 } ?? bounds.shortest, bounds.longest) : bounds.longest
        prefetch.failures[release] = PrefetchState.Failure(
            problem: problem, backoff: backoff, retryAt: now.advanced(by: backoff))
        return reconcile(at: now)
    }
}

extension ReplicaStatus {
    /// Whether it is getting the release that is to be current.
    fileprivate var isFetching: Bool { if case .missing = progress { true } else { false } }
}
