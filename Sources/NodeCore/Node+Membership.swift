internal import Membership
internal import Publishing
internal import VRRP
public import Wire

extension Node {
    /// This node has another address than before, or one more: it calls everybody, for others may not know where it is,
    /// or may be reached for the first time.
    public mutating func addressesChanged(at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        membership.restartDiscovery(at: now)
        return []
    }

    /// Where the other members are, or were when they were last heard of.
    public var peerAddresses: Set<IPAddress> {
        Set(membershipView.nodesByIP.keys).union(membership.unseenPeers.map(\.lastAddress.ip))
    }

    /// Carries out what membership wants.
    mutating func perform(_ swimActions: [SWIM.Action], at now: Instant, into actions: inout [Action]) {
        if swimActions.contains(where: { if case .changed = $0 { true } else { false } }) {
            membershipView = MembershipView(of: session.node, among: membership.members)
            keyNotifications.isStale = true
            siteNotifications.isStale = true
            rebalancer.resetTimer()
        }
        for action in swimActions {
            switch action {
            case .send(let payload, let address): send(payload, to: .address(address), into: &actions)
            case .broadcast(let payload): send(payload, to: .broadcast, into: &actions)
            case .changed(let member, let before):
                if member.info.isForgotten { perform(site.removeDrainRecord(of: member.id, at: now), into: &actions) }
                guard member.id != session.node, member.state != before else { continue }
                // Visitors can't wait until it is certain.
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

    /// Someone has come, perhaps with a whole part of the network behind it: what holds addresses says so there too.
    private mutating func reannounceAddresses(at now: Instant, into actions: inout [Action]) {
        for index in routers.indices {
            perform(routers[index].vrrp.announceAgain(at: now), of: index, at: now, into: &actions)
        }
    }

    /// Seals a payload and sends it.
    mutating func send(_ payload: [UInt8], to destination: Destination, into actions: inout [Action]) {
        send(payload, to: [destination], into: &actions)
    }

    /// Seals a payload, and sends it to all of these: once, unless keys are changing and not all have the same.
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

    /// Tells the members what has changed in this node.
    mutating func updateMemberInfo(at now: Instant, into actions: inout [Action]) {
        var info = MemberInfo(
            name: configuration.name, httpPort: configuration.httpPort,
            isServing: health.isServing && siteAccess == .open,
            isDraining: isDraining, release: servedReleasePrefix)
        info.priority = priority
        info.keys = keys.summary
        info.answersTCPProbes = true
        info.replicatesSite = true
        info.protectedPathsHash = privatePagesFingerprint
        info.cannotFetchReleases = siteNotifications.areReleaseSourcesUnreachable
        siteNotifications.lastGossipedOpen = siteAccess == .open
        keyNotifications.lastGossiped = keys.summary
        perform(membership.update(info, at: now), at: now, into: &actions)
    }

    /// Another running node has proven that it has this node's ID, or a member knows of a later run that had it. The one
    /// that has started more often keeps it: a copied or restored card has the older count. Both come to the same
    /// verdict, for both compare the same two sessions.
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

    /// Somebody asks something of this node on another one.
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
            case .setAppDraining(session.node, let app, let draining): actions.append(.setAppDraining(app, draining))
            case .identify, .stopIdentify, .identifyAck, .setDraining, .setAppDraining:
                ignored.increment("command for another node")
            }
        } catch {
            ignored.increment("malformed command")
        }
    }
}
