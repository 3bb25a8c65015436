internal import ClusterState
internal import Membership
public import Publishing
internal import VRRP
public import Wire

/// A peer that a release can be fetched from.
public struct SitePeer: Hashable, Sendable {
    /// The peer's node ID.
    public let node: NodeID
    /// The peer's gossip address.
    public let address: SocketAddress

    /// Creates a peer.
    public init(_ node: NodeID, at address: SocketAddress) { (self.node, self.address) = (node, address) }
}

/// Connects the node to `SiteReplication`, which decides the release that all nodes serve.
extension Node {
    /// Applies an event from the daemon, or an operator command, to the site replication state.
    public mutating func updateSite(
        at now: Instant, _ change: (inout SiteReplication) -> [SiteReplication.Action]
    ) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        perform(change(&site), into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Sets whether the daemon is unable to fetch releases from any peer, and gossips the change.
    public mutating func setReleaseSourcesUnreachable(_ areUnreachable: Bool, at now: Instant) -> [Action] {
        guard !isStopped, areUnreachable != siteGossip.areReleaseSourcesUnreachable else { return [] }
        siteGossip.areReleaseSourcesUnreachable = areUnreachable
        var actions: [Action] = []
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Sets the fingerprint of this node's private pages, and gossips the change.
    public mutating func setPrivatePagesFingerprint(_ fingerprint: UInt32?, at now: Instant) -> [Action] {
        guard fingerprint != privatePagesFingerprint else { return [] }
        // A node that has stopped for a new ID passes the value on to its successor.
        privatePagesFingerprint = fingerprint
        pairing?.hasPrivatePages = fingerprint != nil
        settingsSync.needsReconcile = true
        guard !isStopped else { return [] }
        var actions: [Action] = []
        updateMemberInfo(at: now, into: &actions)
        return actions
    }

    /// The encoded replicated state, for a node that restarts with a new ID.
    public var storedSiteState: [UInt8] { site.encodedState }

    mutating func receiveSite(_ payload: [UInt8], sender: Session, at now: Instant, into actions: inout [Action]) {
        let whole = payload.dropFirst()
        guard let message = settings.acceptsSiteMessage(from: sender.node) ? whole : site.urgentPart(of: whole)?[...]
        else { return }
        do {
            let siteActions = try site.receive(message, from: sender, at: now)
            // Apply the drain state before the records are stored: see `restoreDraining`.
            applyDrainRecord(at: now, into: &actions)
            perform(siteActions, into: &actions)
        } catch {
            ignored.increment("malformed word of a site")
        }
    }

    /// Passes membership changes to site replication, and gossips whether this node serves the site.
    mutating func reconcileSite(at now: Instant, into actions: inout [Action]) {
        if siteGossip.isStale {
            siteGossip.isStale = false
            let members = membershipView.presentMembers.filter(\.info.replicatesSite).map {
                SiteMember($0.session, isAlive: $0.state == .alive, readsAgreements: $0.info.readsAgreements)
            }
            let leader = routers.first.flatMap { $0.vrrp.state == .active ? session.node : $0.holder }
            perform(site.update(members: members, leader: leader, at: now), into: &actions)
        }
        if siteGossip.lacksHostedSite != site.lacksHostedSite {
            siteGossip.lacksHostedSite.toggle()
            applyPriority(at: now, into: &actions)
            updateMemberInfo(at: now, into: &actions)
        }
        updateMergeWait(at: now)
        updateSyncState(at: now)
        // A new or restarted node does not know yet which release its peers serve.
        let access: SiteAccess =
            settings.hold.map(SiteAccess.init)
            ?? site.loss.map { _ in .recordsLost }
            ?? (site.isBehind ? .behind : isAwaitingPeerStatus(at: now) ? .awaitingPeers : .open)
        if access == .open { settings.hasServed = true }
        if access != siteAccess {
            siteAccess = access
            actions.append(.setSiteAccess(access))
        }
        if siteGossip.lastGossipedIsServing != (access == .open) { updateMemberInfo(at: now, into: &actions) }
    }

    /// Whether the node is still waiting to learn if its peers serve a newer release.
    func isAwaitingPeerStatus(at now: Instant) -> Bool {
        // A peer's status is dropped when it leaves, which must not restart the wait.
        if settings.hasServed, !membershipView.hasPresentPeers { return false }
        // Per-host sites are defined by the shared records.
        return now < peerStatusDeadline
            && (site.hasNoPeerStatus || site.hasHostedSites && site.replica.hasUnsyncedPeers)
            || siteGossip.isAwaitingMerge
    }

    private mutating func updateMergeWait(at now: Instant) {
        let isWaiting =
            !settings.hasServed
            && membershipView.presentMembers.contains { $0.info.isServing && site.replica.hasDiverged(from: $0.id) }
        // The records only start to arrive after the merge.
        if siteGossip.isAwaitingMerge, !isWaiting { settingsSync.syncedAt = now }
        siteGossip.isAwaitingMerge = isWaiting
    }

    /// How long after startup the node waits for its peers' site status.
    ///
    /// A node with a published site and no known peers waits less than a new node. A node with known peers gives them
    /// time to respond over a slow link.
    var peerStatusDeadline: Instant {
        guard membershipView.peerCount > 0 || !startup.storedPeerNames.isEmpty else {
            return site.served == nil ? startupDelayEndsAt : startup.time.advanced(by: configuration.startupDelay)
        }
        // Members of an earlier version send no site status.
        let expectsResponse =
            !membershipView.hasPresentPeers || membershipView.presentMembers.contains(where: \.info.replicatesSite)
        // Peers send their site status only once this node has their settings.
        let start = settingsSync.syncedAt ?? startup.time
        return expectsResponse
            ? max(startupDelayEndsAt, start.advanced(by: Self.peerStatusTimeout)) : startupDelayEndsAt
    }

    /// How long peers may take to report which release they serve.
    private static let peerStatusTimeout = Duration.seconds(1)

    /// Translates site replication's actions into the node's own.
    mutating func perform(_ siteActions: [SiteReplication.Action], into actions: inout [Action]) {
        for action in siteActions {
            switch action {
            case .send(let bytes, let node):
                guard let bytes = admitSiteMessage(to: node) ? bytes : site.urgentPart(of: bytes[...]),
                    let address = presentAddress(of: node)
                else { continue }
                send([MessageKind.site] + bytes, to: .address(address), into: &actions)
            case .fetch(let release, let sources, let receivers):
                actions.append(.fetch(release, sources: sitePeers(sources), receivers: sitePeers(receivers)))
            case .prefetch(let release, let sources, let receivers):
                actions.append(.prefetch(release, sources: sitePeers(sources), receivers: sitePeers(receivers)))
            case .serveDrafts(let drafts): actions.append(.serveDrafts(drafts))
            case .serveHosts(let sites): actions.append(.serveHosts(sites))
            case .cancelPrefetch: actions.append(.stopPrefetching)
            case .deleteReleases(let releases): actions.append(.removeReleases(releases))
            case .activate(let release): actions.append(.serve(release))
            case .persist(let bytes, let sequence): actions.append(.storeSite(bytes, sequence: sequence))
            case .report(let event): actions.append(.log(.site(event, name: memberName(in: event))))
            }
        }
    }

    private func sitePeers(_ nodes: [NodeID]) -> [SitePeer] {
        nodes.compactMap { node in presentAddress(of: node).map { SitePeer(node, at: $0) } }
    }

    private func memberName(in event: SiteEvent) -> String {
        guard case .leftBehind(let node, _) = event else { return "" }
        return membership.members.first { $0.id == node }?.info.name ?? node.short
    }

    // MARK: - Changing clusters

    /// Resets site replication because the node is joining another cluster, where its release numbers mean nothing.
    mutating func resetSiteReplication(for key: ClusterKey, at now: Instant, into actions: inout [Action]) {
        perform(site.joinCluster(withKey: KeyRing.DroppedKey.fingerprintValue(of: key), at: now), into: &actions)
    }

    /// Updates site replication after a key change. A ring with no key in common with the old one belongs to another
    /// cluster.
    mutating func updateSiteKeys(replacing before: KeyRing, at now: Instant, into actions: inout [Action]) {
        let newest = keys.ring.newest.key
        guard newest != before.newest.key else { return }
        let fingerprint = KeyRing.DroppedKey.fingerprintValue(of: newest)
        if keys.ring.entries.contains(where: { before.containsOrHasDropped($0.key) }) {
            (site.keyFingerprint, settings.keyFingerprint) = (fingerprint, fingerprint)
            settingsSync.needsReconcile = true
        } else {
            // Pairing has told the settings already, because it knows whether a person has admitted this node.
            if settings.keyFingerprint != fingerprint { joinSettings(of: newest, as: .newKey, at: now) }
            resetSiteReplication(for: newest, at: now, into: &actions)
        }
    }
}
