public import Releases
public import Wire

/// How a node comes to have every release on the list: so each can be gone back to at once, and outlives the node that published
/// it.
///
/// They are fetched one by one, and only while no node is busy with the release that is to be current.
extension SiteAgreement {
    /// What is fetched beside the goal.
    struct Collecting: Hashable, Sendable {
        /// Why a release has not come.
        struct Failure: Hashable, Sendable {
            let problem: SiteProblem
            let pause: Duration
            let retryAt: Instant
        }

        /// Whether the shell has said yet what is on the disk.
        var knowsDisk = false
        /// What the shell is fetching.
        var release: ReleaseID?
        var failures: [ReleaseID: Failure] = [:]
    }

    /// How long a release is left alone that could not be had, at first and at most.
    private static let pauses = (shortest: Duration.seconds(30), longest: Duration.seconds(3600))
    /// The same for what visitors of a host are to get: nothing comes from this node until it is here.
    private static let shortPauses = (shortest: Duration.seconds(2), longest: Duration.seconds(60))

    /// Has the shell fetch the next one, or stop.
    mutating func collect(at now: Instant, into actions: inout [Action]) {
        let listed = releases.filter { !held.contains($0.edition.release) }
        let missing = listed.filter(isAwaited) + listed.filter { !isAwaited($0) }
        if let release = collecting.release {
            let current = missing.first { $0.edition.release == release }
            let isUrgent = missing.first.map(isAwaited) == true && current.map(isAwaited) == false
            guard !isAtRest || current == nil || isUrgent else { return }
            collecting.release = nil
            actions.append(.stopCollecting)
        }
        collecting.failures = collecting.failures.filter { failure in
            missing.contains { $0.edition.release == failure.key }
        }
        guard collecting.knowsDisk, isAtRest else { return }
        let others = standings.filter(\.peer.member.isAlive)
        guard !others.contains(where: \.standing.isFetching) else { return }
        for release in missing {
            let id = release.edition.release
            let sources = others.filter { $0.standing.holds(id) }.map(\.node)
            guard !sources.isEmpty else { continue }
            // A release that has become the current one can't wait for as long as before.
            if let failure = collecting.failures[id], failure.retryAt > now,
                !isCurrentOfHost(id) || failure.pause <= Self.shortPauses.longest
            {
                look(at: failure.retryAt)
                continue
            }
            collecting.release = id
            let receivers = others.map(\.node).filter { !sources.contains($0) }
            return actions.append(.collect(release, sources: sources, receivers: receivers))
        }
    }

    /// Whether somebody waits for a release: a draft, or what visitors of a host are to get.
    private func isAwaited(_ release: PublishedRelease) -> Bool {
        release.isDraft || release.site != nil && release.edition.number == 0
            || isCurrentOfHost(release.edition.release)
    }

    /// Whether visitors of a host are to get it.
    private func isCurrentOfHost(_ release: ReleaseID) -> Bool {
        hosted.sites.lists.contains { $0.current?.edition.release == release }
    }

    /// Whether this node has nothing more important to do.
    private var isAtRest: Bool { stage == .ready && switchingTo == nil && goal?.edition == served && !isBehind }

    /// All of a release has come that `Action.collect` asked for.
    public mutating func collected(_ release: ReleaseID, at now: Instant) -> [Action] {
        held.insert(release)
        if collecting.release == release { collecting.release = nil }
        return settle(at: now)
    }

    /// It could not be had. It is tried again after a while, and the next one at once.
    public mutating func notCollected(_ release: ReleaseID, _ problem: SiteProblem, at now: Instant) -> [Action] {
        guard collecting.release == release else { return [] }
        collecting.release = nil
        let before = collecting.failures[release]?.pause
        let pauses = isCurrentOfHost(release) ? Self.shortPauses : Self.pauses
        // A disk has no more room a minute later, and each attempt wears it out.
        let pause =
            problem == .unreachable
            ? min(before.map { $0 + $0 } ?? pauses.shortest, pauses.longest) : pauses.longest
        collecting.failures[release] = Collecting.Failure(
            problem: problem, pause: pause, retryAt: now.advanced(by: pause))
        return settle(at: now)
    }
}

extension Standing {
    /// Whether it is getting the release that is to be current.
    fileprivate var isFetching: Bool { if case .missing = progress { true } else { false } }
}
