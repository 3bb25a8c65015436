public import Balancing
internal import Membership
internal import VRRP
public import Wire

/// Load sharing: all nodes serve connections to the floating addresses, although one node holds each (see `SharePlan`).
extension Node {
    // MARK: Input from the daemon

    /// Sets what this node can contribute to load sharing; nil if it cannot share.
    public mutating func setShareCapability(_ capability: ShareCapability?, at now: Instant) -> [Action] {
        guard !isStopped, capability != sharing.capability else { return [] }
        // The probe result applies only to the network on which it was measured.
        if capability?.address.network != sharing.capability?.address.network {
            sharing.probe = LoadSharingState.Probe()
        }
        sharing.capability = capability
        return reconcileActions(at: now)
    }

    /// Reports the plan that the daemon has applied; nil if it could not apply one.
    public mutating func didApplySharePlan(_ plan: SharePlan?, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        sharing.appliedPlan = plan
        return reconcileActions(at: now)
    }

    /// Whether this node can serve connections to a floating address while another node holds it.
    public var isSharing: Bool { sharing.appliedPlan != nil && sharing.plan != nil }

    /// Whether the installed rules include every member of the current plan, and every running one in their ring.
    public var doShareRulesReachAllMembers: Bool {
        guard let plan = sharing.plan, let installed = sharing.appliedPlan?.members else { return false }
        return plan.members.allSatisfy { member in
            installed.contains { $0.node == member.node && (member.isDaemonDown || !$0.isDaemonDown) }
        }
    }

    /// The gossip address of a present peer.
    public func address(of node: NodeID) -> SocketAddress? {
        membershipView.presentPeers.first { $0.node == node }?.address
    }

    /// The last known holder of a floating address.
    public func holder(of ip: IPAddress) -> NodeID? {
        routers.first { $0.contains(ip) }?.holder
    }

    /// The load sharing status; nil if this node cannot share.
    var shareStatus: ShareStatus? {
        guard sharing.capability != nil else { return nil }
        let busy = sharing.peers.filter { $0.value.announcement.isBusy }.map(\.key)
        let holders = isHolder ? [] : routers.compactMap(\.holder).map { sharing.peers[$0]?.announcement }
        return ShareStatus(
            plan: isSharing ? sharing.plan : nil, isBlocked: sharing.probe.isBlocked && !isHolder,
            hasConfigurationMismatch: holders.contains {
                $0 != nil && $0?.endpointHash != sharing.capability?.endpointHash
            },
            isDisabledByHolders: !holders.isEmpty && holders.allSatisfy { $0?.distributesConnections != true },
            busyNodes: Set(busy))
    }

    // MARK: Reconciliation

    /// Whether this node holds a floating address.
    var isHolder: Bool { routers.contains { $0.vrrp.state == .active } }

    /// How long a holder waits for a heartbeat if `PeerMonitor` can't tell sooner. Nil if this node holds no address.
    private func heartbeatTimeout(of node: NodeID) -> Duration? {
        guard isHolder else { return nil }
        return max(LoadSharingState.heartbeatInterval, routers.first?.interval ?? .zero) * 4 + linkMargin(to: node) * 2
    }

    /// Whether this node may get new connections. An impaired node gets them only while no peer is better.
    private var acceptsNewConnections: Bool {
        health.isServing && siteAccess == .open && !isDraining && !isStopping
            && !(isImpaired && membershipView.candidates.contains { $0.priority > Self.lastResortPriority })
    }

    /// Recomputes the share plan, passes a change to the daemon, and sends the announcements and probes that are due.
    mutating func reconcileSharing(at now: Instant, into actions: inout [Action]) {
        guard sharing.capability != nil || sharing.plan != nil else { return }
        let plan = computeSharePlan(at: now)
        if plan != sharing.plan {
            if let plan { replayPendingSYNs(before: plan, into: &actions) }
            sharing.plan = plan
            if plan == nil { (sharing.appliedPlan, sharing.inheritedHangs) = (nil, InheritedHangs()) }
            actions.append(.applySharePlan(plan))
        }
        announceShare(at: now, into: &actions)
        sendShareProbeIfDue(at: now, into: &actions)
    }

    /// Computes which nodes serve the floating addresses, from this node's view; nil if only the holder does.
    private mutating func computeSharePlan(at now: Instant) -> SharePlan? {
        sharing.replanAt = nil
        guard let capability = sharing.capability, !routers.isEmpty else { return nil }
        // A node that has lost its peers keeps a plan, because they may be back in a moment.
        guard membershipView.hasPresentPeers || capability.hasServices || sharing.plan != nil else { return nil }
        // If no node shares, there is nothing to forward.
        let others = membershipView.presentPeers.compactMap { sharing.peers[$0.node]?.announcement }
        let isNeededByPeers = others.contains {
            $0.isSharing && ($0.distributesConnections || !$0.services.isEmpty || $0.needsForwarding)
        }
        guard capability.weight != nil || capability.hasServices || capability.needsForwarding || isNeededByPeers else {
            return nil
        }
        let ownWeight = acceptsNewConnections ? capability.weight ?? 1 : 0
        var members = [
            SharePlan.Member(
                node: session.node, weight: ownWeight, address: capability.address, services: capability.services)
        ]
        let failures = failedPeers(at: now)
        sharing.replanAt = sharing.inheritedHangs.nextExpiry
        let reachable = membershipView.presentMembers.filter { !failures.isLost($0.id) }
        var ringMembers = (sharing.plan?.members ?? []).filter { member in
            !member.isDaemonDown && reachable.contains { $0.id == member.node }
        }.map(\.node)
        // Only a holder requires peers to know it first. If every node did, they would all wait for each other.
        if isHolder { ringMembers.append(session.node) }
        for member in reachable {
            let (isAdmitted, until) = sharing.admitToRing(member.id, besides: ringMembers, at: now)
            sharing.replanAt = [sharing.replanAt, until].compactMap { $0 }.min()
            guard isAdmitted, let peer = sharing.peers[member.id] else { continue }
            var weight: UInt8 = 0
            let isSuppressed = ownWeight > 0 && self.isSuppressed(member.id)
            if capability.weight != nil, member.state == .alive, !peerMonitor.hasFailed(member.id), !isSuppressed,
                peer.announcement.endpointHash == capability.endpointHash
            {
                let current = sharing.weight(of: peer, timeout: heartbeatTimeout(of: member.id), at: now)
                weight = current.weight
                sharing.replanAt = [sharing.replanAt, current.until].compactMap { $0 }.min()
            }
            members.append(
                SharePlan.Member(
                    node: member.id, weight: weight, address: peer.announcement.address,
                    services: peer.announcement.services))
        }
        sharing.serviceStarts.record(members, after: sharing.plan, at: now)
        var plan = SharePlan(of: session.node, members: members + deadMembers(besides: members, failures, at: now))
        plan.lostProviders = lostProviders(failures)
        return plan
    }

    /// The lost peers that had services.
    private func lostProviders(_ failures: FailedPeers) -> [SharePlan.Member] {
        guard !failures.lost.isEmpty else { return [] }
        return sharing.peers.filter { failures.isLost($0.key) && !$0.value.announcement.services.isEmpty }.map {
            let announcement = $0.value.announcement
            return SharePlan.Member(
                node: $0.key, weight: 0, address: announcement.address, services: announcement.services)
        }.sorted { $0.node < $1.node }
    }

    /// The members that gossip has declared dead, but whose kernel may still have connections.
    ///
    /// A hung one stays in the rings, except in those of services that have moved. One that has exited has lost its rules.
    /// It keeps a service for a moment if no other node has that, because the daemon should be back soon.
    private mutating func deadMembers(
        besides members: [SharePlan.Member], _ failures: FailedPeers, at now: Instant
    ) -> [SharePlan.Member] {
        guard membershipView.hasDeadPeers else { return [] }
        let availableServices = Set(members.flatMap(\.services))
        return membership.members.compactMap { member in
            guard member.state == .dead, !failures.isLost(member.id), let peer = sharing.peers[member.id]
            else { return nil }
            let (announcement, starts) = (peer.announcement, sharing.serviceStarts)
            let end = member.since.advanced(by: LoadSharingState.lostMemberGracePeriod)
            let isHung = announcement.isSharing && failures.isHung(member.id)
            // A service that has been dropped from the plan doesn't come back.
            let plannedServices = sharing.plan?.members.first { $0.node == member.id }?.services ?? []
            let services = plannedServices.filter {
                isHung
                    ? !starts.hasMoved($0, from: member.id, lastSeenAt: peer.lastSeenAt)
                    : now < end && !availableServices.contains($0)
            }
            guard isHung || !services.isEmpty else { return nil }
            if !services.isEmpty, now < end { sharing.replanAt = min(sharing.replanAt ?? end, end) }
            var dead = SharePlan.Member(node: member.id, weight: 0, address: announcement.address, services: services)
            (dead.isDaemonDown, dead.checksServices) = (!isHung, false)
            return dead
        }
    }

    /// Sends this node's sharing state to peers: immediately on a change or a new peer, otherwise periodically.
    private mutating func announceShare(at now: Instant, into actions: inout [Action]) {
        guard
            let capability = sharing.capability
                ?? sharing.lastSent.map({ ShareCapability(address: $0.address, weight: nil) })
        else { return }
        let isVerified = sharing.probe.hasSucceeded || routers.allSatisfy { $0.vrrp.state == .active }
        var announcement = ShareAnnouncement(
            isSharing: isSharing, weight: isSharing && isVerified && acceptsNewConnections ? capability.weight ?? 0 : 0,
            address: capability.address, services: isSharing ? capability.services : [])
        (announcement.isBusy, announcement.distributesConnections, announcement.endpointHash) = (
            capability.isBusy, capability.weight != nil, capability.endpointHash
        )
        announcement.needsForwarding = capability.needsForwarding
        // A holder without a margin would reset this node's connections after a late heartbeat.
        announcement.acknowledgesAdvertisements = isSharing && !lacksMarginAtPeers
        let failures = peerMonitor.failedPeers
        (announcement.lostPeers, announcement.hungPeers) = (failures.lost, failures.hung)
        let own = session.node
        announcement.knownPeers = Set(
            (sharing.appliedPlan?.members ?? []).filter { $0.node != own }.map {
                ShareAnnouncement.shortID(of: $0.node)
            })
        let present = Set(membershipView.presentPeers.map(\.node))
        guard !present.isEmpty,
            announcement != sharing.lastSent || !present.isSubset(of: sharing.lastRecipients) || sharing.resendAt <= now
        else { return }
        (sharing.lastSent, sharing.lastRecipients) = (announcement, present)
        sharing.resendAt = now.advanced(by: LoadSharingState.resendInterval)
        send(
            [MessageKind.shareAnnouncement] + announcement.encoded,
            to: membershipView.presentAddresses.map(Destination.address), into: &actions)
    }

    /// Responds to a holder's advertisement with a heartbeat, so that it keeps forwarding connections here. Skips
    /// holders of earlier versions, which send no share announcements and do not forward.
    ///
    /// One heartbeat answers the advertisements of several virtual routers, if they are close together.
    mutating func sendShareHeartbeat(
        to holder: NodeID, interval centiseconds: UInt16, at now: Instant, into actions: inout [Action]
    ) {
        let minSpacing = Duration.milliseconds(10 * Int(centiseconds)) / 4
        guard isSharing, let announcement = sharing.lastSent, sharing.peers[holder] != nil,
            sharing.lastHeartbeatAt[holder].map({ $0.advanced(by: minSpacing) <= now }) ?? true,
            let address = address(of: holder)
        else { return }
        sharing.lastHeartbeatAt[holder] = now
        send([MessageKind.shareAnnouncement] + announcement.encoded, to: .address(address), into: &actions)
    }

    mutating func receiveShareAnnouncement(_ payload: [UInt8], sender: Session, at now: Instant) {
        guard let announcement = try? ShareAnnouncement.decode(payload.dropFirst()) else {
            return ignored.increment("malformed word of a node's part in the floating address")
        }
        sharing.receive(announcement, from: sender.node, timeout: heartbeatTimeout(of: sender.node), at: now)
    }

    /// The next load sharing timer.
    var shareNextDeadline: Instant? {
        guard sharing.capability != nil else { return nil }
        var next = membershipView.hasPresentPeers && sharing.lastSent != nil ? sharing.resendAt : nil
        func consider(_ instant: Instant?) { if let instant { next = min(next ?? instant, instant) } }
        consider(sharing.replanAt)
        if isSharing, !isStopping, shareProbeTarget() != nil { consider(sharing.probe.nextAt) }
        return next
    }
}

extension ShareAddress {
    /// The address that identifies the network. Prefers IPv4, because an interface gets its IPv6 address later.
    fileprivate var network: IPAddress? { ipv4 ?? ipv6 }
}
