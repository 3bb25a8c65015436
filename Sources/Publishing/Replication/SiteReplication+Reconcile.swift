internal import Releases
internal import Wire

/// The conclusions: what is to be served, and who is behind.
extension SiteReplication {
    /// How long nobody may have all of a release: its publisher may be back.
    private static let orphanTimeout = Duration.seconds(5)
    /// How long a node that has all of a later release may take to change over, before it counts as behind.
    private static let activationGracePeriod = Duration.seconds(2)
    /// How long the nodes' own sites may differ: some may not have been read yet.
    private static let localSiteGracePeriod = Duration.seconds(3)

    /// Draws all conclusions. Called whenever something has happened.
    mutating func reconcile(at now: Instant) -> [Action] {
        var actions: [Action] = []
        reconcileAt = nil
        purgeTombstones()
        runAntiEntropy(at: now, into: &actions)
        completeRollouts(at: now, into: &actions)
        chooseTarget(at: now, into: &actions)
        publishLocalSite(at: now, into: &actions)
        fetchTarget(at: now, into: &actions)
        persistIfChanged(at: now, into: &actions)
        activateIfReady(at: now, into: &actions)
        updateIsBehind(at: now, into: &actions)
        isAhead = !isBehind && served.map(isMissingOnPeer) ?? false
        updateHostedSites(into: &actions)
        schedulePrefetch(at: now, into: &actions)
        updateDrafts(into: &actions)
        sendStatus(at: now, into: &actions)
        return actions
    }

    /// All that is known of a release.
    func resolveRelease(_ edition: Edition) -> PublishedRelease {
        target.flatMap { $0.edition == edition ? $0 : nil } ?? releaseList.releases.first { $0.edition == edition }
            ?? PublishedRelease(edition)
    }

    mutating func scheduleReconcile(at instant: Instant) { reconcileAt = min(reconcileAt ?? instant, instant) }

    /// The highest release that another node has whole.
    private var highestPeerRelease: PublishedRelease? {
        var best: PublishedRelease?
        for (_, _, status) in compatiblePeers {
            if let target = status.target, status.canServe(target.edition),
                best.map({ $0.edition < target.edition }) ?? true
            {
                best = target
            }
            // It serves one and gets another.
            guard let served = status.served, served != status.target?.edition else { continue }
            if best.map({ $0.edition < served }) ?? true { best = resolveRelease(served) }
        }
        return best
    }

    private mutating func chooseTarget(at now: Instant, into actions: inout [Action]) {
        let best = highestPeerRelease
        if let best, target.map({ $0.edition < best.edition }) ?? true {
            orphanedSince = nil
            return setTarget(to: best, isOnDisk: false, at: now, into: &actions)
        }
        guard let target, target.edition != served, !isTargetOnDisk, best?.edition != target.edition,
            !storedReleases.contains(target.edition.release),
            !compatiblePeers.contains(where: { $0.standing.holds(target.edition.release) })
        else { return orphanedSince = nil }
        let since = orphanedSince ?? now
        orphanedSince = since
        let end = since.advanced(by: Self.orphanTimeout)
        guard end <= now else { return scheduleReconcile(at: end) }
        orphanedSince = nil
        actions.append(.report(.abandoned(target)))
        let before = served.map(resolveRelease)
        let isLater = best.map { best in before.map { $0.edition < best.edition } ?? true } ?? false
        self.target = isLater ? best : before
        (targetState, activeFetch, targetSince) = (isLater ? .fetching(nil) : .ready, nil, now)
    }

    /// Whether all of the goal is on this node's disk.
    var isTargetOnDisk: Bool { targetState == .ready || targetState == .persisting }

    mutating func setTarget(
        to new: PublishedRelease, isOnDisk: Bool, at now: Instant, into actions: inout [Action]
    ) {
        // It was published here, and another one goes before it: nothing of it is lost. It has no number, for no visitor ever saw it.
        if let target, target.edition != served, target != activating, target.edition.publisher == node,
            self.isTargetOnDisk
        {
            addToList(target.unnumbered, into: &actions)
            actions.append(.report(.superseded(target, by: new)))
        }
        (target, targetSince, quorumSince) = (new, now, nil)
        (targetState, activeFetch) = (isOnDisk ? .persisting : .fetching(nil), nil)
    }

    /// Has the shell fetch the goal from those who have it.
    private mutating func fetchTarget(at now: Instant, into actions: inout [Action]) {
        if case .stuck(_, let until) = targetState {
            guard until <= now else { return scheduleReconcile(at: until) }
            (targetState, activeFetch) = (.fetching(nil), nil)
        }
        guard let target, case .fetching = targetState, activeFetch != target.edition else { return }
        // Who of them fails on the way is the shell's business: that all have failed is told here.
        let others = compatiblePeers.filter(\.peer.member.isAlive)
        let sources = others.filter {
            $0.standing.canServe(target.edition) || $0.standing.holds(target.edition.release)
        }.map(\.node)
        (activeFetch, prefetch.release) = (target.edition, nil)
        actions.append(.fetch(target, sources: sources, receivers: others.map(\.node).filter { !sources.contains($0) }))
    }

    /// Where the nodes have different sites of their own, one of them publishes its site: the leader, if it has more than the page
    /// that came with the package.
    private mutating func publishLocalSite(at now: Instant, into actions: inout [Action]) {
        guard served == nil, target == nil, let localSite, !localSite.isPackaged else {
            return localSitesDifferSince = nil
        }
        let theirs = compatiblePeers.filter(\.peer.member.isAlive).map { (node: $0.node, own: $0.standing.localSite) }
        let release = localSite.release.edition.release
        guard theirs.contains(where: { $0.own?.release.edition.release != release }) else {
            return localSitesDifferSince = nil
        }
        let since = localSitesDifferSince ?? now
        localSitesDifferSince = since
        let end = since.advanced(by: Self.localSiteGracePeriod)
        guard end <= now else { return scheduleReconcile(at: end) }
        var candidates = [(node: node, own: localSite)]
        for (node, theirs) in theirs { if let theirs { candidates.append((node, theirs)) } }
        // One that was off while its former cluster published has an old page, whether it leads or not.
        let latest = candidates.filter { one in
            !one.own.isPackaged && !candidates.contains { one.own.isOlder(than: $0.own) }
        }.map(\.node)
        guard (latest.first { $0 == leader } ?? latest.min()) == node else {
            return scheduleReconcile(at: now.advanced(by: Self.localSiteGracePeriod))
        }
        let new = localSite.release.renumbered(highestNumber + 1, by: node)
        actions.append(.report(.localSiteChosen(new)))
        setTarget(to: new, isOnDisk: true, at: now, into: &actions)
    }

    /// Has what is new kept. That the goal is noted there makes it ready: a power cut in the middle of the change then leaves no
    /// doubt.
    private mutating func persistIfChanged(at now: Instant, into actions: inout [Action]) {
        let state = stateToPersist
        if let due = persistence.retryAt, due > now {
            scheduleReconcile(at: due)
        } else if state != persistence.requested || persistence.retryAt != nil {
            (persistence.requested, persistence.retryAt) = (state, nil)
            persistence.requestedSequence += 1
            actions.append(.persist(state.encoded, sequence: persistence.requestedSequence))
        }
        if targetState == .persisting, activating == nil, persistence.persistedSequence == persistence.requestedSequence
        {
            targetState = .ready
        }
    }

    // MARK: - Who is behind

    /// Whether others have a later release, or any at all where this node has the page that came with the package.
    private var isStale: Bool {
        // Who has just joined another cluster does not know its records yet, but sees that it has a site.
        if lineage.origin == 0, peers.values.contains(where: { $0.status?.served != nil }) {
            return served == nil
        }
        // Also by one that can't serve, is out of service or may be dying: no old page comes back as long as somebody who is
        // there has the later one, whether this node can get it or not.
        return compatiblePeers.contains { other in
            if let theirs = other.standing.served { return served.map { $0 < theirs } ?? true }
            guard served == nil, let theirs = other.standing.localSite, !theirs.isPackaged else { return false }
            return localSite.map { $0.isPackaged || $0.isOlder(than: theirs) } ?? true
        }
    }

    /// Whether a member that lives can't serve this release, nor a later one.
    private func isMissingOnPeer(_ edition: Edition) -> Bool {
        compatiblePeers.contains { other in
            other.peer.member.isAlive && !other.standing.canServe(edition)
                && other.standing.served.map { $0 < edition } ?? true
        }
    }

    private mutating func updateIsBehind(at now: Instant, into actions: inout [Action]) {
        staleSince = isStale ? staleSince ?? now : nil
        var isBehind = staleSince != nil
        // One that has answered nobody so far has nothing but an old page until then.
        if let staleSince, activating != nil, !self.isBehind {
            let end = staleSince.advanced(by: Self.activationGracePeriod)
            isBehind = end <= now
            if !isBehind { scheduleReconcile(at: end) }
        }
        guard isBehind != self.isBehind else { return }
        self.isBehind = isBehind
        actions.append(.report(.behind(isBehind)))
    }
}
