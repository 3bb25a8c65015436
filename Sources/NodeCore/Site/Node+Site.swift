internal import Membership
public import Publishing
internal import VRRP
public import Wire

/// A member that a release can be fetched from.
public struct SitePeer: Hashable, Sendable {
    /// Which.
    public let node: NodeID
    /// Where its gossip comes from.
    public let address: SocketAddress

    /// The node at this address.
    public init(_ node: NodeID, at address: SocketAddress) { (self.node, self.address) = (node, address) }
}

/// The release that all nodes serve: `SiteReplication` decides, here it is told who the others are.
extension Node {
    /// Lets the shell, or a person, tell the site's part of the node something.
    public mutating func updateSite(
        at now: Instant, _ change: (inout SiteReplication) -> [SiteReplication.Action]
    ) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        perform(change(&site), into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// The shell has found out whether a release could be got from any other node. The others are told.
    public mutating func setReleaseSourcesUnreachable(_ areUnreachable: Bool, at now: Instant) -> [Action] {
        guard !isStopped, areUnreachable != siteNotifications.areReleaseSourcesUnreachable else { return [] }
        siteNotifications.areReleaseSourcesUnreachable = areUnreachable
        var actions: [Action] = []
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// This node has other private pages from now on. The others are told.
    public mutating func setPrivatePagesFingerprint(_ fingerprint: UInt32?, at now: Instant) -> [Action] {
        guard !isStopped, fingerprint != self.privatePagesFingerprint else { return [] }
        self.privatePagesFingerprint = fingerprint
        var actions: [Action] = []
        updateMemberInfo(at: now, into: &actions)
        return actions
    }

    /// What of the shared records is to be on the disk: for a node that starts anew under another ID.
    public var storedSiteState: [UInt8] { site.encodedState }

    mutating func receiveSite(_ payload: [UInt8], sender: Session, at now: Instant, into actions: inout [Action]) {
        do {
            let siteActions = try site.receive(payload.dropFirst(), from: sender, at: now)
            // Before the records get to the disk: see `restoreDraining`.
            applyDrainRecord(at: now, into: &actions)
            perform(siteActions, into: &actions)
        } catch {
            ignored.increment("malformed word of a site")
        }
    }

    /// Says who is there, if that has changed, and lets the members know if visitors get the site from this node.
    mutating func reconcileSite(at now: Instant, into actions: inout [Action]) {
        if siteNotifications.isStale {
            siteNotifications.isStale = false
            let members = membershipView.presentMembers.filter(\.info.replicatesSite).map {
                SiteMember($0.session, isAlive: $0.state == .alive)
            }
            let leader = routers.first.flatMap { $0.vrrp.state == .active ? session.node : $0.holder }
            perform(site.update(members: members, leader: leader, at: now), into: &actions)
        }
        updateSyncState(at: now)
        // One that was off, or is new, does not know yet what the others serve.
        let access: SiteAccess = site.isBehind ? .behind : isAwaitingPeerStatus(at: now) ? .awaitingPeers : .open
        if access != siteAccess {
            siteAccess = access
            actions.append(.setSiteAccess(access))
        }
        if siteNotifications.lastGossipedOpen != (access == .open) { updateMemberInfo(at: now, into: &actions) }
    }

    /// Whether others may serve a later release, for all that this node has heard.
    func isAwaitingPeerStatus(at now: Instant) -> Bool {
        // The sites of hosts follow from the shared records.
        now < peerStatusDeadline && (site.hasNoPeerStatus || site.hasHostedSites && site.hasUnsyncedPeers)
    }

    /// Until then, others may still be heard for the first time. One that knows of none, and has a site that was published, need
    /// not wait as long as a new one; one that knows others gives them time to answer over a slow link.
    var peerStatusDeadline: Instant {
        guard membershipView.peerCount > 0 || !startup.formerPeers.isEmpty else {
            return site.served == nil ? startupDelayEndsAt : startup.time.advanced(by: configuration.startupDelay)
        }
        // Members of an earlier version have no answer to wait for.
        let expectsResponse =
            !membershipView.hasPresentPeers || membershipView.presentMembers.contains(where: \.info.replicatesSite)
        return expectsResponse
            ? max(startupDelayEndsAt, startup.time.advanced(by: Self.peerStatusTimeout)) : startupDelayEndsAt
    }

    /// How long the others may take to say what they serve.
    private static let peerStatusTimeout = Duration.seconds(1)

    mutating func perform(_ siteActions: [SiteReplication.Action], into actions: inout [Action]) {
        for action in siteActions {
            switch action {
            case .send(let bytes, let node):
                guard let address = presentAddress(of: node) else { continue }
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
            case .persist(let bytes, let number): actions.append(.storeSite(bytes, number: number))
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

    // MARK: - Which cluster it is in

    /// The key of another cluster is to be this node's: what its own has published does not count there.
    mutating func leaveSite(for key: ClusterKey, at now: Instant, into actions: inout [Action]) {
        perform(site.joinCluster(withKey: KeyRing.DroppedKey.fingerprintValue(of: key), at: now), into: &actions)
    }

    /// The keys in force have changed. Without one in common with those before, they are another cluster's.
    mutating func updateSiteKeys(replacing before: KeyRing, at now: Instant, into actions: inout [Action]) {
        let newest = keys.ring.newest.key
        guard newest != before.newest.key else { return }
        if keys.ring.entries.contains(where: { before.knows($0.key) }) {
            site.keyFingerprint = KeyRing.DroppedKey.fingerprintValue(of: newest)
        } else {
            leaveSite(for: newest, at: now, into: &actions)
        }
    }
}
