internal import Membership
internal import VRRP
internal import Wire

/// Sending advertisements, and receiving sealed ones. `index` always identifies a virtual router in `routers`.
///
/// A sealed advertisement belongs to the routers whose addresses it lists, whatever its VRID. So nodes agree on the
/// holder of an address while they disagree on its VRID, and an advertisement for one address never stands for another.
extension Node {
    /// Every 50th advertisement (one per second by default) also goes to dead members. They may be alive behind a
    /// partition that blocks multicast, but their addresses may also have been reassigned.
    private static let deadMemberStride: UInt64 = 50
    /// While all members are present, every 10th advertisement (five per second by default) is also multicast.
    private static let multicastStride: UInt64 = 10
    /// How long a node that has advertised may take to become a member.
    private static let joinTimeout = Duration.seconds(5)
    /// A VRID that no router can have (RFC 9568 §5.2.3).
    private static let unassignedRouterID: UInt8 = 0

    // MARK: Sending

    /// Sends an advertisement. Just after a change of the settings, standard mode also sends a sealed copy, for the
    /// members that don't have the change yet.
    mutating func advertise(
        _ advertisement: Advertisement, of index: Int, at now: Instant, into actions: inout [Action]
    ) {
        if mode == .standard { actions.append(.advertise(addingMargin(to: advertisement))) }
        guard mode == .sealed || now < reconfiguration.sealedCopiesUntil else { return }
        // Unicast covers networks that drop multicast. Multicast reaches unknown nodes: it is used every time if some
        // may exist, otherwise periodically. The payload is sealed only once, which is most of the cost; receivers drop
        // duplicates.
        var destinations = membershipView.presentAddresses.map { Destination.address($0) }
        // A node with another membership protocol version is not a member, but must not compete with a reachable
        // holder.
        let mayHaveUnknownPeers =
            membershipView.hasDeadPeers || now < multicastUntil || diagnosis.hasProblem(\.isVersionMismatch)
        if destinations.isEmpty || mayHaveUnknownPeers || advertisementCount % Self.multicastStride == 0 {
            destinations.append(.multicast)
        }
        if advertisementCount % Self.deadMemberStride == 0 {
            destinations += membershipView.deadAddresses.map { .address($0) }
        }
        advertisementCount += 1
        send(encodeMessage(of: advertisement, index), to: destinations, into: &actions)
        if routers[index].vrrp.state == .active { expectHeartbeats(at: now) }
    }

    /// The payload of a sealed advertisement.
    func encodeMessage(of advertisement: Advertisement, _ index: Int) -> [UInt8] {
        let sealed = Advertisement(
            virtualRouterID: sealedRouterID(index), priority: advertisement.priority, interval: advertisement.interval,
            addresses: advertisement.addresses)
        return [MessageKind.advertisement] + addingMargin(to: sealed).encoded(checksum: .none)
    }

    /// The VRID in a router's sealed messages. Earlier versions go by the VRID alone, and a rival among them would give
    /// up its own address for this node's. They ignore the unassigned VRID.
    func sealedRouterID(_ index: Int) -> UInt8 {
        routers[index].rival == nil || configuration.live.usesVirtualMAC
            ? routers[index].vrrp.configuration.virtualRouterID : Self.unassignedRouterID
    }

    // MARK: Receiving

    /// Passes a sealed advertisement to its virtual routers.
    mutating func receiveAdvertisement(
        _ payload: [UInt8], sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        guard let advertisement = try? Advertisement.decode(sealed: payload.dropFirst()) else {
            return ignored.increment("malformed advertisement")
        }
        // The sender, such as a forgotten node that is back, gets no unicast copies and would take over again and again.
        if !membershipView.presentPeers.contains(where: { $0.node == sender.node }) {
            multicastUntil = now.advanced(by: Self.joinTimeout)
        }
        var isKnown = false
        for index in routers.indices {
            if routers[index].isListed(in: advertisement) {
                isKnown = true
                receive(advertisement, for: index, from: sender.node, at: now, into: &actions)
            } else if mode == .sealed, routers[index].isTargeted(by: advertisement) {
                isKnown = true
                receive(advertisement, fromRival: sender.node, of: index, at: now, into: &actions)
            }
        }
        guard isKnown else { return ignored.increment("advertisement of a virtual router that is not configured here") }
        lifelines.markAlive(sender.node)
        sendShareHeartbeat(to: sender.node, interval: advertisement.interval, at: now, into: &actions)
    }

    private mutating func receive(
        _ advertisement: Advertisement, for index: Int, from sender: NodeID, at now: Instant,
        into actions: inout [Action]
    ) {
        // The modes break ties differently, so both nodes might step down.
        if mode == .standard, routers[index].vrrp.state == .active {
            ignored.increment("sealed advertisement, but this node's mode is standard")
        } else {
            runElection(on: advertisement, index, from: sender, at: now, into: &actions)
        }
        logMismatches(ofMember: advertisement, index, at: now, into: &actions)
        updateHolder(index, advertisement, sender: .node(sender), isSealed: true, at: now, into: &actions)
    }

    /// Handles an advertisement that has the VRID of a router, but another address.
    ///
    /// Normally each address gets its own holder. With a virtual MAC address only one node may use the VRID, so the
    /// rival takes part in the election. It displaces a holder only if it outlasts a change of the settings.
    private mutating func receive(
        _ advertisement: Advertisement, fromRival sender: NodeID, of index: Int, at now: Instant,
        into actions: inout [Action]
    ) {
        updateRival(index, advertisement, sender: .node(sender), at: now)
        logMismatches(ofMember: advertisement, index, at: now, into: &actions)
        guard configuration.live.usesVirtualMAC, let since = routers[index].rival?.since,
            !routers[index].isHeld || since.advanced(by: Self.settlingPeriod) <= now
        else { return }
        runElection(on: advertisement, index, from: sender, at: now, into: &actions)
    }

    /// Passes a sealed advertisement to the VRRP state machine, under the local VRID.
    private mutating func runElection(
        on advertisement: Advertisement, _ index: Int, from sender: NodeID, at now: Instant,
        into actions: inout [Action]
    ) {
        let local = Advertisement(
            virtualRouterID: routers[index].vrrp.configuration.virtualRouterID, priority: advertisement.priority,
            interval: advertisement.interval, addresses: advertisement.addresses)
        routers[index].vrrp.linkMargin = linkMargin(for: advertisement, from: sender)
        var routerActions = routers[index].vrrp.receive(local, from: TieBreaker(sender), at: now)
        routerActions.removeAll { if case .mismatchDetected = $0 { true } else { false } }
        perform(routerActions, of: index, at: now, into: &actions)
    }

    /// Logs the differences between a member's advertisement and this node's settings, if they last.
    mutating func logMismatches(
        ofMember advertisement: Advertisement, _ index: Int, at now: Instant, into actions: inout [Action]
    ) {
        for mismatch in routers[index].vrrp.mismatches(in: advertisement) {
            if mismatch == .interval(LinkMargin.wifiInterval), !membershipView.wifiPeers.isEmpty { continue }
            let until = now.advanced(by: FloatingRouter.holderTimeout(advertisement.interval))
            guard let address = routers[index].addresses.first,
                memberMismatches.record(mismatch, for: address.ip, until: until, at: now)
            else { continue }
            actions.append(.log(.configurationMismatch(address, mismatch)))
        }
    }

    // MARK: Holder and rival

    /// Records the sender of an advertisement with the router's VRID as a rival, if it lacks one of the addresses.
    mutating func updateRival(_ index: Int, _ advertisement: Advertisement, sender: RivalRouter.Sender, at now: Instant)
    {
        let isComplete = routers[index].addresses.allSatisfy { advertisement.addresses.contains($0.ip) }
        guard !isComplete, advertisement.priority != Advertisement.resignationPriority else {
            if routers[index].rival?.sender == sender { routers[index].rival = nil }
            return
        }
        routers[index].rival = RivalRouter(
            sender: sender, addresses: advertisement.addresses, since: routers[index].rival?.since ?? now,
            expiresAt: now.advanced(by: FloatingRouter.holderTimeout(advertisement.interval)))
    }

    /// Updates the known holder from another router's advertisement. Priority 0 means that the sender resigns.
    mutating func updateHolder(
        _ index: Int, _ advertisement: Advertisement, sender: RivalRouter.Sender, isSealed: Bool, at now: Instant,
        into actions: inout [Action]
    ) {
        routers[index].lastPeerAdvertisementAt = now
        let isResigning = advertisement.priority == Advertisement.resignationPriority
        guard routers[index].vrrp.state != .active else {
            if !isResigning { routers[index].recordOtherActive(at: now) }
            return
        }
        let isHolder =
            switch sender {
            case .node(let node): routers[index].holder == node
            case .external(let source): routers[index].externalHolder == source
            }
        if isResigning {
            if isHolder { setHolder(index, nil, until: nil, into: &actions) }
            return
        }
        // A sealed copy must not rename a holder whose plain advertisements come from an unknown address.
        if isSealed, mode == .standard, routers[index].externalHolder != nil { return }
        for address in routers[index].addresses { conflicts.clearConflict(address.ip) }
        if isSealed, isHolder, mode == .standard {
            // A holder in sealed mode advertises the addresses of the group one by one.
            let known = routers[index].holderAddresses
            routers[index].holderAddresses += advertisement.addresses.filter { !known.contains($0) }
        } else {
            routers[index].holderAddresses = advertisement.addresses
        }
        let until = now.advanced(by: FloatingRouter.holderTimeout(advertisement.interval))
        switch sender {
        case .node(let node):
            if routers[index].incomingHandover?.predecessor != node { routers[index].incomingHandover = nil }
            setHolder(index, node, until: until, into: &actions)
        case .external(let source): setExternalHolder(index, source, until: until, into: &actions)
        }
    }

    /// Records and logs the holder (nil for none), which is forgotten at `until` unless it advertises again.
    mutating func setHolder(_ index: Int, _ holder: NodeID?, until: Instant?, into actions: inout [Action]) {
        routers[index].holderExpiresAt = until
        guard routers[index].holder != holder || routers[index].externalHolder != nil else { return }
        routers[index].holder = holder
        siteGossip.isStale = true
        rebalancer.resetTimer()
        routers[index].externalHolder = nil
        let router = routers[index]
        actions += router.addresses.map { .log(.holderChanged($0, router.isHeld($0.ip) ? holder : nil)) }
    }

    /// Records and logs that a router outside the cluster holds the addresses.
    private mutating func setExternalHolder(
        _ index: Int, _ externalHolder: IPAddress, until: Instant, into actions: inout [Action]
    ) {
        routers[index].holderExpiresAt = until
        routers[index].holder = nil
        guard routers[index].externalHolder != externalHolder else { return }
        routers[index].externalHolder = externalHolder
        let router = routers[index]
        actions += router.addresses.filter { router.isHeld($0.ip) }.map { .log(.externalHolder($0, externalHolder)) }
    }
}
