internal import Balancing
internal import Membership
internal import VRRP
internal import Wire

/// Failure detection for the nodes that serve the floating addresses besides their holder (see `PeerMonitor`).
extension Node {
    /// How long a peer must have held an address before it can declare others lost. A node that was cut off takes all others for
    /// lost, and is a holder for a moment when it returns.
    private static let minHolderAge = Duration.milliseconds(100)

    private var monitorTiming: PeerMonitor.Timing {
        PeerMonitor.Timing(interval: routers.first?.interval ?? .zero, gracePeriod: configuration.livenessGracePeriod)
    }

    private func sendsHeartbeats(_ node: NodeID) -> Bool {
        guard mode == .sealed, let announcement = sharing.peers[node]?.announcement else { return false }
        return announcement.acknowledgesAdvertisements && announcement.endpointHash == sharing.capability?.endpointHash
    }

    private mutating func expectMessage(
        from node: NodeID, address: SocketAddress, _ timing: PeerMonitor.Timing, at now: Instant
    ) {
        // With the raised interval, peers answer only every third advertisement.
        let margin = linkMargin(to: node) + .milliseconds(lacksMarginAtPeers ? 60 : 0)
        peerMonitor.expectMessage(from: LifelinePeer(node: node, address: address), margin: margin, timing, at: now)
    }

    /// Starts waiting for the peers' answers to an advertisement.
    mutating func expectHeartbeats(at now: Instant) {
        let timing = monitorTiming
        for peer in membershipView.presentPeers where sendsHeartbeats(peer.node) {
            guard let address = peer.address else { continue }
            expectMessage(from: peer.node, address: address, timing, at: now)
        }
    }

    /// Starts watching the hung peers that an earlier holder has kept in the ring.
    mutating func monitorHungPeers(at now: Instant) {
        guard membershipView.hasDeadPeers, let plan = sharing.plan else { return }
        for member in membership.members where member.state == .dead {
            guard plan.members.contains(where: { $0.node == member.id && !$0.isDaemonDown }),
                let address = member.address
            else { continue }
            expectMessage(from: member.id, address: address, monitorTiming, at: now)
        }
    }

    /// Goes on watching the failed holder that this node has just replaced, because it may have client connections.
    mutating func monitorFormerHolder(
        of index: Int, replacedBecause reason: TransitionReason, at now: Instant, into actions: inout [Action]
    ) {
        guard [.activeSilent, .activeHung, .activeExited].contains(reason) else { return }
        guard let node = routers[index].holder, node != session.node,
            let peer = membership.members.first(where: { $0.id == node }), let address = peer.address
        else { return }
        // A preempted holder also counts as silent, but its advertisement isn't overdue.
        let due = routers[index].lastPeerAdvertisementAt?.advanced(by: routers[index].interval)
        if reason == .activeSilent, let due, due < now {
            pauses.recordSilence(of: peer.session, since: due, isWiFi: usesWiFi(to: node))
        }
        expectMessage(from: node, address: address, monitorTiming, at: now)
        if reason == .activeExited { peerMonitor.recordExit(node, at: now) }
        divertConnections(from: node, replaysSYNs: false, into: &actions)
    }

    /// Records that a peer's daemon is running. Returns whether it had been taken for failed.
    mutating func recordMessage(_ payload: [UInt8], from node: NodeID, at now: Instant) -> Bool {
        let isHeartbeat = payload.first == MessageKind.shareAnnouncement
        guard !peerMonitor.isEmpty,
            peerMonitor.recordMessage(from: node, isHeartbeat: isHeartbeat, monitorTiming, at: now)
        else { return false }
        sharing.startCooldown(of: node, at: now)
        return true
    }

    mutating func handlePeerMonitorDeadline(at now: Instant, into actions: inout [Action]) {
        guard let due = peerMonitor.nextDeadline, due <= now else { return }
        for task in peerMonitor.advance(monitorTiming, at: now) {
            switch task {
            case .probe(let node): actions.append(.probeLiveness(node))
            case .divert(let node, let isSilent):
                divertConnections(from: node, replaysSYNs: isSilent, into: &actions)
                if isSilent, let peer = membership.members.first(where: { $0.id == node }) {
                    // A Backup that is cut off can only probe the former holder, and would blame it alone.
                    let peers = membershipView.presentPeers.map(\.node)
                    let mayBeCutOff =
                        peers.count > 1 && peers.allSatisfy { peerMonitor.waitingSince($0) != nil }
                        && routers.filter { $0.vrrp.state == .active }.compactMap(\.lastPeerAdvertisementAt).contains {
                            $0.duration(to: now) < .seconds(1)
                        }
                    if !mayBeCutOff { badLinks.recordOutage(of: peer.session, at: now) }
                    let since = peerMonitor.waitingSince(node) ?? now
                    pauses.recordSilence(of: peer.session, since: since, isWiFi: usesWiFi(to: node))
                }
            }
        }
    }

    /// Stops forwarding new connections to a failed peer, ahead of the next plan.
    func divertConnections(from node: NodeID, replaysSYNs: Bool, into actions: inout [Action]) {
        guard isSharing, let address = sharing.peers[node]?.announcement.address else { return }
        actions.append(.divertConnections(from: address, replaysSYNs: replaysSYNs))
    }

    /// Replays the SYNs of overdue peers that `plan` gives no weight, because installing it discards pending SYNs. With a
    /// long advertisement interval, gossip can suspect a peer before the monitor has a verdict.
    func replayPendingSYNs(before plan: SharePlan, into actions: inout [Action]) {
        for node in peerMonitor.overduePeers where !plan.members.contains(where: { $0.node == node && $0.weight > 0 }) {
            divertConnections(from: node, replaysSYNs: true, into: &actions)
        }
    }

    mutating func reconcilePeerMonitor(at now: Instant) {
        guard !peerMonitor.isEmpty else { return }
        var monitor = isHolder ? peerMonitor : PeerMonitor()
        monitor.reconcile(at: now) { node in
            if let state = membershipView.presentMembers.first(where: { $0.id == node })?.state {
                return state == .alive ? .alive(sendsHeartbeats: sendsHeartbeats(node)) : .suspect
            }
            return membership.members.contains { $0.id == node && $0.state == .dead } ? .dead : .left
        }
        peerMonitor = monitor
    }

    /// The failed peers according to all holders, including this node.
    mutating func failedPeers(at now: Instant) -> FailedPeers {
        let (own, current) = (session.node, routers.compactMap(\.holder))
        for node in sharing.holders.keys where !current.contains(node) { sharing.holders[node] = nil }
        var failed = peerMonitor.failedPeers
        for node in current where node != own {
            let since = sharing.holders[node] ?? now
            sharing.holders[node] = since
            guard let announcement = sharing.peers[node]?.announcement else { continue }
            failed.hung.formUnion(announcement.hungPeers)
            guard since.advanced(by: Self.minHolderAge) <= now,
                !announcement.lostPeers.contains(ShareAnnouncement.shortID(of: own))
            else { continue }
            failed.lost.formUnion(announcement.lostPeers)
        }
        // This covers an election, and the loss of the new holder's first announcement.
        let retention = monitorTiming.interval + LoadSharingState.resendInterval * 3 / 2
        failed.hung = sharing.inheritedHangs.merge(
            failed.hung, holders: routers.map(\.holder), retention: retention, at: now)
        return failed
    }
}
