public import Releases
public import Wire

/// Background replication of all listed releases, so that rollbacks are instant and a release outlives its publisher.
///
/// Releases are prefetched one at a time, and only while no node is fetching the target (the release to serve next).
extension SiteReplication {
    /// The state of fetching releases other than the target.
    struct PrefetchState: Hashable, Sendable {
        /// A failed prefetch and its backoff.
        struct Failure: Hashable, Sendable {
            let problem: SiteProblem
            let backoff: Duration
            let retryAt: Instant
        }

        /// Whether the daemon has reported which releases are on disk.
        var hasDiskInventory = false
        /// The release being prefetched.
        var release: ReleaseID?
        var failures: [ReleaseID: Failure] = [:]
    }

    /// The backoff after a failed prefetch.
    private static let prefetchBackoff = Backoff(from: .seconds(30), to: .seconds(3600))
    /// The shorter backoff for a site's current release: this node can't serve that site until it arrives.
    private static let urgentBackoff = Backoff(from: .seconds(2), to: .seconds(60))

    /// Starts the next prefetch, and cancels a running one that is obsolete or has to yield.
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
        guard prefetch.hasDiskInventory, isIdle, !missing.isEmpty else { return }
        let others = compatiblePeers.filter(\.isAlive)
        guard !others.contains(where: \.status.isFetching) else { return }
        for release in missing {
            let id = release.edition.release
            let sources = others.filter { $0.status.hasOnDisk(id) }.map(\.node)
            guard !sources.isEmpty else { continue }
            // A release that has become current must not wait out the long backoff.
            if let failure = prefetch.failures[id], failure.retryAt > now,
                !isCurrentRelease(id) || failure.backoff <= Self.urgentBackoff.limit
            {
                scheduleReconcile(at: failure.retryAt)
                continue
            }
            prefetch.release = id
            let receivers = others.map(\.node).filter { !sources.contains($0) }
            return actions.append(.prefetch(release, sources: sources, receivers: receivers))
        }
    }

    /// Why a hosted site's pending or current release could not be fetched. A disk failure takes precedence.
    var hostedProblem: SiteProblem? {
        guard !prefetch.failures.isEmpty else { return nil }
        let needed = lists.hosted.lists.flatMap(\.releases).filter { !$0.isDraft && hasPriority($0) }
        let problems = needed.compactMap { prefetch.failures[$0.edition.release]?.problem }
        return problems.contains(.diskFailure) ? .diskFailure : problems.first
    }

    /// Whether a release is prefetched first: a draft, a hosted site's pending release, or a current one.
    private func hasPriority(_ release: PublishedRelease) -> Bool {
        release.isDraft || release.site != nil && release.edition.number == 0
            || isCurrentRelease(release.edition.release)
    }

    /// Whether a release is the current one of a site. The main site's is only missing after damage.
    private func isCurrentRelease(_ release: ReleaseID) -> Bool {
        served?.release == release || lists.hosted.lists.contains { $0.current?.edition.release == release }
    }

    /// Whether this node has no fetch or activation of the target pending, and is not behind.
    private var isIdle: Bool { targetState == .ready && activating == nil && target?.edition == served && !isBehind }

    /// Records that the release requested by `Action.prefetch` is completely on disk.
    public mutating func prefetchCompleted(_ release: ReleaseID, at now: Instant) -> [Action] {
        storedReleases.insert(release)
        if prefetch.release == release { prefetch.release = nil }
        return reconcile(at: now)
    }

    /// Records a failed prefetch. The release is retried after a backoff, and the next one starts at once.
    public mutating func prefetchFailed(_ release: ReleaseID, _ problem: SiteProblem, at now: Instant) -> [Action] {
        guard prefetch.release == release else { return [] }
        prefetch.release = nil
        let before = prefetch.failures[release]?.backoff
        let policy = isCurrentRelease(release) ? Self.urgentBackoff : Self.prefetchBackoff
        // Only network failures start with a short backoff: a full disk stays full, and each attempt wears it.
        let backoff = problem == .unreachable ? policy.delay(after: before) : policy.limit
        prefetch.failures[release] = PrefetchState.Failure(
            problem: problem, backoff: backoff, retryAt: now.advanced(by: backoff))
        return reconcile(at: now)
    }
}

extension ReplicaStatus {
    /// Whether the node is fetching its target.
    fileprivate var isFetching: Bool { if case .missing = progress { true } else { false } }
}
