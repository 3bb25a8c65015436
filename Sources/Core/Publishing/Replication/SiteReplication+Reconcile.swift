internal import ClusterState
internal import Releases
internal import Wire

/// Reconciliation: decides which release to serve and whether this node is behind.
extension SiteReplication {
    /// How long to keep a target that no node has completely. Its publisher may come back.
    private static let orphanTimeout = Duration.seconds(5)
    /// How long a node that has a later release on disk may take to activate it before it counts as behind.
    private static let activationGracePeriod = Duration.seconds(2)
    /// How long the nodes' local sites may differ before one is published. Some may not have been read yet.
    private static let localSiteGracePeriod = Duration.seconds(3)

    /// Re-evaluates the whole state and returns the resulting actions. Called after every event.
    mutating func reconcile(at now: Instant) -> [Action] {
        var actions: [Action] = []
        reconcileAt = nil
        applyAgreement(at: now)
        synchronizeRecords(at: now, into: &actions)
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
        sendRecords(into: &actions)
        sendStatus(at: now, into: &actions)
        return actions
    }

    /// Returns an edition's metadata from the target or the release list, or the bare edition if neither has it.
    func resolveRelease(_ edition: Edition) -> PublishedRelease {
        target.flatMap { $0.edition == edition ? $0 : nil } ?? releaseList.releases.first { $0.edition == edition }
            ?? PublishedRelease(edition)
    }

    /// Makes sure that `reconcile` runs again no later than `instant`.
    mutating func scheduleReconcile(at instant: Instant) { reconcileAt = min(reconcileAt ?? instant, instant) }

    /// The order of all editions of the main site that this node knows of.
    var mainOrder: ReleaseOrder {
        let (list, statuses) = (releaseList, compatiblePeers.map(\.status))
        let bare = (statuses.map(\.served) + [served]).compactMap { $0.map { PublishedRelease($0) } }
        let unlisted = ((statuses.map(\.target) + [target]).compactMap { $0 } + bare).filter { other in
            !list.releases.contains { $0.edition == other.edition && (other.stamp == nil || $0.stamp != nil) }
        }
        return unlisted.isEmpty ? list.order : ReleaseOrder(list.releases + unlisted)
    }

    /// Returns the latest edition that a peer has completely, or that is on this disk and has lost by its number.
    private func latestAvailable(in order: ReleaseOrder) -> PublishedRelease? {
        var available = compatiblePeers.flatMap { _, _, status in
            // The peer may serve one release while it fetches another. Only the record has that release's stamp.
            let isKnown =
                status.served == target?.edition || releaseList.releases.contains { $0.edition == status.served }
            let served = isKnown && status.served != status.target?.edition ? status.served.map(resolveRelease) : nil
            return [status.target.flatMap { status.canServe($0.edition) ? $0 : nil }, served].compactMap { $0 }
        }
        if let listed = releaseList.order.latest, let target, listed.edition < target.edition,
            storedReleases.contains(listed.edition.release), order.precedes(target.edition, listed.edition)
        {
            available.append(listed)
        }
        return available.max { order.precedes($0.edition, $1.edition) }
    }

    /// Makes the latest edition the target, or abandons a target that no node has completely.
    private mutating func chooseTarget(at now: Instant, into actions: inout [Action]) {
        let order = mainOrder
        let best = latestAvailable(in: order)
        let latest = [target, best].compactMap { $0 }.max { order.precedes($0.edition, $1.edition) }
        if let next = latest.map(order.promoted), next.edition != target?.edition {
            orphanedSince = nil
            return setTarget(to: next, isOnDisk: latest == target && isTargetOnDisk, at: now, into: &actions)
        }
        guard let target, target.edition != served, !isTargetOnDisk, best?.edition != target.edition,
            !storedReleases.contains(target.edition.release),
            !compatiblePeers.contains(where: { $0.status.hasOnDisk(target.edition.release) })
        else { return orphanedSince = nil }
        let since = orphanedSince ?? now
        orphanedSince = since
        let end = since.advanced(by: Self.orphanTimeout)
        guard end <= now else { return scheduleReconcile(at: end) }
        orphanedSince = nil
        actions.append(.report(.abandoned(target)))
        let before = served.map(resolveRelease)
        let isLater = best.map { best in before.map { order.precedes($0.edition, best.edition) } ?? true } ?? false
        self.target = isLater ? best.map(order.promoted) : before
        (targetState, activeFetch, targetSince) = (isLater ? .fetching(nil) : .ready, nil, now)
    }

    /// Whether the target is completely on this node's disk.
    var isTargetOnDisk: Bool { targetState == .ready || targetState == .persisting }

    /// Makes `new` the release to serve next. It is fetched first unless `isOnDisk`.
    mutating func setTarget(
        to new: PublishedRelease, isOnDisk: Bool, at now: Instant, into actions: inout [Action]
    ) {
        // A release published here is superseded before it went live. List it, so it isn't lost, but without a number.
        if let target, target.edition != served, target != activating, target.edition.publisher == node,
            self.isTargetOnDisk, target.edition.release != new.edition.release
        {
            addToList(target.unnumbered)
            actions.append(.report(.superseded(target, by: new)))
        }
        (target, targetSince, quorumSince) = (new, now, nil)
        (targetState, activeFetch) = (isOnDisk ? .persisting : .fetching(nil), nil)
    }

    /// Asks the daemon to fetch the target from the peers that have it.
    private mutating func fetchTarget(at now: Instant, into actions: inout [Action]) {
        if case .stuck(_, let until) = targetState {
            guard until <= now else { return scheduleReconcile(at: until) }
            (targetState, activeFetch) = (.fetching(nil), nil)
        }
        guard let target, case .fetching = targetState, activeFetch != target.edition else { return }
        // The daemon handles failures of single sources, and reports back only when all have failed.
        let others = compatiblePeers.filter(\.isAlive)
        let sources = others.filter {
            $0.status.canServe(target.edition) || $0.status.served?.release == target.edition.release
                || $0.status.hasOnDisk(target.edition.release)
        }.map(\.node)
        (activeFetch, prefetch.release) = (target.edition, nil)
        actions.append(.fetch(target, sources: sources, receivers: others.map(\.node).filter { !sources.contains($0) }))
    }

    /// Publishes this node's local site if the nodes' local sites differ and this node is chosen.
    ///
    /// Among the nodes with an up-to-date, user-made site, the leader is chosen, or else the lowest node ID.
    private mutating func publishLocalSite(at now: Instant, into actions: inout [Action]) {
        guard loss == nil, served == nil, target == nil, let localSite, !localSite.isPackaged else {
            return localSitesDifferSince = nil
        }
        let peerSites = compatiblePeers.filter(\.isAlive).map { (node: $0.node, site: $0.status.localSite) }
        let release = localSite.release.edition.release
        guard peerSites.contains(where: { $0.site?.release.edition.release != release }) else {
            return localSitesDifferSince = nil
        }
        let since = localSitesDifferSince ?? now
        localSitesDifferSince = since
        let end = since.advanced(by: Self.localSiteGracePeriod)
        guard end <= now else { return scheduleReconcile(at: end) }
        var candidates = [(node: node, site: localSite)]
        for (node, site) in peerSites { if let site { candidates.append((node, site)) } }
        // A node that was offline while its former cluster published has a stale site, even if it is the leader.
        let latest = candidates.filter { candidate in
            !candidate.site.isPackaged && !candidates.contains { candidate.site.isOlder(than: $0.site) }
        }.map(\.node)
        guard (latest.first { $0 == leader } ?? latest.min()) == node else {
            return scheduleReconcile(at: now.advanced(by: Self.localSiteGracePeriod))
        }
        let new = localSite.release.renumbered(highestNumber + 1, by: node, stamp: clock.logical.stamp(after: []))
        actions.append(.report(.localSiteChosen(new)))
        setTarget(to: new, isOnDisk: true, at: now, into: &actions)
    }

    /// Saves the state when it has changed.
    ///
    /// The target becomes ready only once it is recorded on disk, so that a power cut during activation is unambiguous.
    private mutating func persistIfChanged(at now: Instant, into actions: inout [Action]) {
        let state = stateToPersist
        // A command may wait for new records, so they don't wait for the backoff.
        if let due = stateWrites.retryAt, due > now, records.digest == stateWrites.requested.records.digest {
            scheduleReconcile(at: due)
        } else if state != stateWrites.requested || stateWrites.retryAt != nil {
            stateWrites.request(state)
            actions.append(.persist(state.encoded, sequence: stateWrites.requestedSequence))
        }
        if targetState == .persisting, activating == nil, stateWrites.persistedSequence == stateWrites.requestedSequence
        {
            targetState = .ready
        }
    }

    // MARK: - Lagging replicas

    /// Whether a peer has a later release, or has a real site while this node has only the default page.
    private var isStale: Bool {
        // A node that has just joined another cluster has no records yet, but can see that the cluster has a site.
        if replica.lineage.origin == 0, peers.values.contains(where: { $0.status?.served != nil }) {
            return served == nil
        }
        // Unhealthy, drained and suspect peers count too: an old page must not come back while any present peer has the
        // later one, whether or not this node can fetch it.
        lazy var order = mainOrder
        return compatiblePeers.contains { other in
            if let theirs = other.status.served {
                return served.map { $0 != theirs && order.precedes($0, theirs) && !order.isSame($0, theirs) } ?? true
            }
            guard served == nil, let theirs = other.status.localSite, !theirs.isPackaged else { return false }
            return localSite.map { $0.isPackaged || $0.isOlder(than: theirs) } ?? true
        }
    }

    /// Whether a live peer can serve neither this edition nor a later one.
    private func isMissingOnPeer(_ edition: Edition) -> Bool {
        compatiblePeers.contains { other in
            other.isAlive && !other.status.canServe(edition)
                && other.status.served.map { $0 < edition } ?? true
        }
    }

    /// Sets `isBehind`, which stops this node from serving an outdated release, and reports a change.
    private mutating func updateIsBehind(at now: Instant, into actions: inout [Action]) {
        staleSince = isStale ? staleSince ?? now : nil
        var isBehind = staleSince != nil
        // Activation gets a grace period, except on a node that is already behind: it has only the old page until then.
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
