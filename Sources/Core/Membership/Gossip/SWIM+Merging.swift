import Wire

extension SWIM {
    /// Merges a received record into the peer table, if it supersedes or adds to the existing entry.
    mutating func merge(
        _ received: MemberRecord, from origin: Origin, isFromSync: Bool, at now: Instant, into actions: inout [Action]
    ) {
        guard received.node != session.node else {
            return mergeLocalRecord(received, from: origin, at: now, into: &actions)
        }
        let existing = peerTable[received.node]
        let needsConfirmation = isFromSync || received.isForgotten || hasRecentContact(existing, at: now)
        var record =
            needsConfirmation
            ? downgradedToSuspicion(received, existing: existing, reporter: origin.sender.node) : received
        if let existing, existing.record.session != record.session,
            existing.record.session.bootCounter == record.session.bootCounter
        {
            actions.append(.ignored(.duplicateIdentity))
        }
        record.address = preferredAddress(for: record, from: origin, existing: existing, at: now)
        guard let existing else { return addPeer(record, from: origin, at: now, into: &actions) }
        if record.supersedes(existing.record) {
            apply(record, isFirstHand: isFirstHand(record, from: origin), at: now, into: &actions)
        } else if existing.record.supersedes(record) {
            actions.append(.ignored(.outdated))
        } else {
            mergeConfirmation(record, existing: existing, at: now, into: &actions)
        }
    }

    /// Turns a report that a present member is dead or forgotten into a suspicion, which the member can refute.
    ///
    /// After a partition, each side considers the other side's members dead or has even forgotten them, so such reports
    /// cannot be trusted.
    private func downgradedToSuspicion(_ record: MemberRecord, existing: Peer?, reporter: NodeID) -> MemberRecord {
        guard let existing, record.state == .dead || record.isForgotten, existing.state.isPresent,
            existing.record.session == record.session
        else { return record }
        var downgraded = record
        downgraded.state = .suspect
        downgraded.info.isForgotten = false
        downgraded.suspectedBy = [reporter]
        return downgraded
    }

    /// Whether the member sent us a datagram within two probe intervals, which outweighs a report of its death.
    private func hasRecentContact(_ existing: Peer?, at now: Instant) -> Bool {
        existing?.lastReceivedAt.map { $0.duration(to: now) < configuration.probeInterval * 2 } ?? false
    }

    /// Whether the record's node sent it itself, from the address in the record.
    private func isFirstHand(_ record: MemberRecord, from origin: Origin) -> Bool {
        record.session == origin.sender && record.address == origin.source
    }

    /// Adds a node that is not in the table. If the table is full, a present node evicts the oldest departed one.
    private mutating func addPeer(
        _ record: MemberRecord, from origin: Origin, at now: Instant, into actions: inout [Action]
    ) {
        guard record.address != nil else { return actions.append(.ignored(.noAddress)) }
        if peerTable.peers.count >= configuration.maxMembers - 1 {
            guard let departed = peerTable.oldestDeparted, record.state.isPresent else {
                return actions.append(.ignored(.full))
            }
            peerTable.remove(departed)
            gossipQueue.remove(departed)
            helloSchedule.cancel(.peer(departed))
        }
        apply(record, isFirstHand: isFirstHand(record, from: origin), at: now, into: &actions)
    }

    /// Merges a record of the same incarnation and state, which may add a suspecter or a newer address.
    private mutating func mergeConfirmation(
        _ record: MemberRecord, existing: Peer, at now: Instant, into actions: inout [Action]
    ) {
        var peer = existing
        var hasNewSuspecter = false
        for suspecter in record.suspectedBy where peer.suspicion?.add(suspecter) == true { hasNewSuspecter = true }
        let hasMoved = peer.record.address != record.address
        if hasMoved {
            peer.record.address = record.address
            peer.lastReceivedAt = nil
        }
        guard hasNewSuspecter || hasMoved else { return }
        peer.record.suspectedBy = peer.suspicion?.suspectedBy ?? []
        peerTable.set(peer)
        if hasNewSuspecter { enqueueGossip(peer.node, at: now) }
        guard hasMoved else { return }
        schedulePeerStore(at: now)
        actions.append(.changed(peer.member, before: peer.state))
    }

    /// Handles a record about the local node, and refutes it with a higher incarnation if it is wrong.
    private mutating func mergeLocalRecord(
        _ received: MemberRecord, from origin: Origin, at now: Instant, into actions: inout [Action]
    ) {
        let claimed = (received.session.bootCounter, received.session.salt)
        guard claimed <= (session.bootCounter, session.salt) else {
            newerSession = received.session
            return actions.append(.ignored(.duplicateIdentity))
        }
        guard received.session == session else {
            // The sender still holds a record of one of our earlier sessions.
            return enqueueGossip(session.node, at: now)
        }
        if let reported = received.address { observedAddress = reported }
        if received.state != .alive, received.counter < localRecord.counter {
            pathMonitor.recordStaleSuspicion(by: origin.sender.node, at: now)
        }
        guard !isLeaving, received.supersedes(localRecord) else { return }
        healthMultiplier.increment()
        incrementIncarnation(above: received.counter, at: now, into: &actions)
    }

    /// Stores `record` as the peer's current state, gossips it and reports the change.
    mutating func apply(_ record: MemberRecord, isFirstHand: Bool, at now: Instant, into actions: inout [Action]) {
        let before = peerTable[record.node]
        var peer =
            before ?? Peer(record: record, since: now, firstSeenAt: knownPeerCache[record.node] == nil ? now : nil)
        let keepsAddress = before?.record.address == record.address
        peer.record = record
        peer.lastReceivedAt = isFirstHand ? now : (keepsAddress ? before?.lastReceivedAt : nil)
        if before?.state != record.state || before?.record.session != record.session { peer.since = now }
        peer.suspicion = record.state == .suspect ? Suspicion(start: now, suspectedBy: record.suspectedBy) : nil
        peer.record.suspectedBy = peer.suspicion?.suspectedBy ?? []
        if record.state.isPresent { peer.wasPresent = true }
        peer.downSince = record.state == .alive ? nil : peer.downSince ?? now
        peerTable.set(peer)
        reconcile(peer, before: before, at: now)
        enqueueGossip(peer.node, at: now)
        actions.append(.changed(peer.member, before: before?.state))
        if record.state == .suspect { probeSuspect(peer, at: now, into: &actions) }
        let hasSameStateAndName = before?.state == record.state && before?.record.info.name == record.info.name
        if !hasSameStateAndName, !record.isForgotten {
            forgetReplaced(named: record.info.name, at: now, into: &actions)
        }
    }

    /// Updates the probe list, the hello schedule and the stored peers to match a peer's new state.
    private mutating func reconcile(_ peer: Peer, before: Peer?, at now: Instant) {
        if before?.record.session != peer.record.session { links[peer.node]?.resetLoss() }
        if peer.state.isPresent {
            probeList.insert(peer.node, using: &random)
            helloSchedule.cancel(.peer(peer.node))
        } else {
            pathMonitor.remove(peer.node)
            if peer.isForgotten { links[peer.node] = nil } else { links[peer.node]?.recordDeath(at: now) }
            probeList.remove(peer.node)
            probes.removeAll { $0.target == peer.node }
            if before?.state != peer.state { scheduleReconnect(peer, at: now) }
        }
        let hasSameAddressAndName =
            before?.record.address == peer.record.address && before?.record.info.name == peer.record.info.name
        let hasSetChanged = before?.isForgotten != peer.isForgotten
        if !hasSameAddressAndName || hasSetChanged { schedulePeerStore(hasSetChanged: hasSetChanged, at: now) }
    }
}
