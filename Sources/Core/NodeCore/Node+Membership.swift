internal import ClusterState
internal import Membership
internal import Publishing
internal import VRRP
public import Wire

extension Node {
    /// Reports that this node's own IP addresses changed. Restarts discovery, because peers may not know the new
    /// address or may have just become reachable.
    public mutating func addressesChanged(at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        membership.restartDiscovery(at: now)
        return []
    }

    /// The current or last known IP addresses of all peers.
    public var peerAddresses: Set<IPAddress> {
        Set(membershipView.nodesByIP.keys).union(membership.unseenPeers.map(\.lastAddress.ip))
    }

    /// Executes SWIM's actions.
    mutating func perform(_ swimActions: [SWIM.Action], at now: Instant, into actions: inout [Action]) {
        if swimActions.contains(where: { if case .changed = $0 { true } else { false } }) {
            let before = membershipView.presentMembers
            membershipView = MembershipView(of: session.node, among: membership.members)
            if membershipView.presentMembers != before { settingsSync.areMembersStale = true }
            membershipRevision &+= 1
            keyChanges.isStale = true
            siteGossip.isStale = true
            rebalancer.resetTimer()
        }
        for action in swimActions {
            switch action {
            case .send(let payload, let address): send(payload, to: .address(address), into: &actions)
            case .broadcast(let payload): send(payload, to: .broadcast, into: &actions)
            case .changed(let member, let before):
                if member.info.isForgotten {
                    let siteActions = site.updateRecords(at: now) {
                        $0.removeDrains(of: member.id)
                        $0.removeHardwareProblems(of: member.id)
                    }
                    perform(siteActions, into: &actions)
                }
                guard member.id != session.node, member.state != before else { continue }
                // Stop using a peer's upstreams as soon as it is suspect: clients cannot wait for confirmation.
                if member.state != .alive { removeUpstreams(of: member.id, into: &actions) }
                actions.append(.log(.memberChanged(member, before: before)))
                if member.state == .alive && before != .suspect {
                    reannounceAddresses(at: now, into: &actions)
                    sendLeaseToNewMember(member, at: now, into: &actions)
                }
            case .store(let peers): actions.append(.storePeers(peers))
            case .ignored(let reason): ignored.increment("\(reason)")
            }
        }
    }

    /// Announces the held addresses again after a member joins, because a network partition may have just healed.
    private mutating func reannounceAddresses(at now: Instant, into actions: inout [Action]) {
        // This node is about to lose the election. If there is none, the periodic announcement follows.
        guard isolationPenaltyEndsAt == nil else { return }
        for index in routers.indices {
            perform(routers[index].vrrp.restartAnnouncements(at: now), of: index, at: now, into: &actions)
        }
    }

    /// Seals a payload and sends it.
    mutating func send(_ payload: [UInt8], to destination: Destination, into actions: inout [Action]) {
        send(payload, to: [destination], into: &actions)
    }

    /// Seals a payload and sends it to every destination. It is sealed once per key needed, which is usually one.
    mutating func send(_ payload: [UInt8], to destinations: [Destination], into actions: inout [Action]) {
        do {
            guard link.sealingKeys.keys.count > 1 else {
                let datagram = try link.seal(payload)
                actions += destinations.map { .send(datagram, to: $0) }
                return
            }
            var sealed: [ClusterKey: [UInt8]] = [:]
            for destination in destinations {
                for key in selectKeys(for: destination) {
                    let datagram = try sealed[key] ?? link.seal(payload, under: key)
                    sealed[key] = datagram
                    actions.append(.send(datagram, to: destination))
                }
            }
        } catch {
            ignored.increment("not sent: \(error)")
        }
    }

    /// Gossips this node's current `MemberInfo`.
    mutating func updateMemberInfo(at now: Instant, into actions: inout [Action]) {
        var info = MemberInfo(
            name: configuration.name, httpPort: configuration.live.httpPort,
            isServing: health.isServing && siteAccess == .open,
            isDraining: isDraining, release: servedReleasePrefix)
        info.priority = priority
        info.keys = keys.summary
        info.answersTCPProbes = true
        info.replicatesSite = true
        info.readsAppDrainRecords = true
        info.sharesSettings = true
        info.canBeWorker = true
        info.sendsAlerts = true
        info.protectedPathsHash = privatePagesFingerprint
        info.runsJobs = true
        info.keepsPagesClosed = true
        info.readsClientState = true
        info.readsAgreements = true
        info.isOnWiFi = isOnWiFi
        info.reportsMedium = true
        info.cannotFetchReleases = siteGossip.areReleaseSourcesUnreachable
        siteGossip.lastGossipedIsServing = siteAccess == .open
        keyChanges.lastGossiped = keys.summary
        perform(membership.update(info, at: now), at: now, into: &actions)
    }

    /// Resolves a node ID conflict with another session, which was proven by a challenge or reported by a member.
    ///
    /// The higher boot count keeps the ID, because a cloned or restored SD card has the lower one. Both nodes compare
    /// the same two sessions, so they reach the same result.
    mutating func handleDuplicateNodeID(
        _ other: Session, from source: IPAddress?, at now: Instant, into actions: inout [Action]
    ) {
        let keepsID = (session.bootCounter, session.salt) > (other.bootCounter, other.salt)
        if duplicateIdentity == nil { actions.append(.log(.duplicateIdentity(other, keepsIdentity: keepsID))) }
        duplicateIdentity = DuplicateIdentity(from: source, after: duplicateIdentity, at: now)
        guard !keepsID else { return }
        for index in routers.indices {
            perform(
                routers[index].vrrp.shutdown(reason: .duplicateIdentity, at: now), of: index, at: now, into: &actions)
        }
        lifecycle.isStopped = true
        actions.append(.restartWithNewID)
    }

    /// Handles an operator command relayed by another node.
    mutating func receiveCommand(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        do {
            guard let command = try NodeCommand.decode(payload) else { return ignored.increment("unknown command") }
            switch command {
            case .identify(session.node, let seconds, let number):
                handleIdentifyRequest(
                    seconds: seconds, number: number, of: sender, from: source, at: now, into: &actions)
            case .stopIdentify(session.node, let number):
                handleIdentifyRequest(seconds: 0, number: number, of: sender, from: source, at: now, into: &actions)
            case .identifyAck(session.node, let number, let hasLights):
                identifyTracker.recordResponse(number, from: sender.node, hasLights: hasLights)
            case .setDraining(session.node, let draining): actions += setDraining(draining, at: now)
            case .setAppDraining(session.node, let app, let draining):
                actions += setAppDraining(draining, of: app, on: session.node, at: now).actions
            case .identify, .stopIdentify, .identifyAck, .setDraining, .setAppDraining:
                ignored.increment("command for another node")
            }
        } catch {
            ignored.increment("malformed command")
        }
    }
}
