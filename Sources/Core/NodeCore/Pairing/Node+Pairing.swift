internal import ClusterState
internal import Membership
public import Wire

/// Pairing: how nodes without a configured key join a cluster.
extension Node {
    // MARK: - Operator commands

    /// Admits the requesting node with this fingerprint, by sending it the cluster key sealed for it alone.
    ///
    /// The full fingerprint is required, because a partial one can be forged.
    /// - Returns: The admitted node, and the actions to perform.
    public mutating func admit(
        _ fingerprint: String, at now: Instant
    ) throws(PairingError) -> (admitted: Pairing.Candidate, actions: [Action]) {
        guard !isStopped, !isStopping else { throw .stopping }
        guard let current = pairing else { throw .disabled }
        // A node that finds peers before it hears this cluster interrupts its request. The approval outlasts that.
        let interrupted = current.recentCandidates.filter {
            $0.hasRequestedAdmission && $0.isOpen && !$0.isEstablished && $0.group != current.record.group
        }
        let others = current.awaitingAdmission + interrupted
        guard let other = others.first(where: { $0.key.fingerprint == fingerprint }) else {
            throw .unknownFingerprint(fingerprint)
        }
        // The node may bring its own cluster's keys.
        if other.isEstablished { try checkKeyRingCapacity() }
        return (other, try updatePairing(at: now) { $0.admit(fingerprint, at: now) ?? [] })
    }

    /// Reopens the pairing window for nodes without a key.
    public mutating func openPairing(at now: Instant) throws(PairingError) -> [Action] {
        try updatePairing(at: now) { $0.reopen(at: now) }
    }

    /// Closes the pairing window on every node of the cluster.
    public mutating func closePairing(at now: Instant) throws(PairingError) -> [Action] {
        var actions = try updatePairing(at: now) { $0.closeNow() }
        let message = [MessageKind.pairingComplete, 1]
        send(message, to: membershipView.presentAddresses.map { .address($0) }, into: &actions)
        return actions
    }

    /// Asks another cluster to admit this node, together with the rest of its own cluster.
    ///
    /// `fingerprint` identifies the node that is expected to admit it.
    public mutating func requestAdmission(
        by fingerprint: String, at now: Instant
    ) throws(PairingError) -> [Action] {
        guard let pairing else { throw .disabled }
        guard !pairing.isKeyConfigured else { throw .keyIsConfigured }
        let own = [pairing.publicKey] + pairing.recentCandidates.filter { $0.group == pairing.record.group }.map(\.key)
        guard !own.contains(where: { $0.fingerprint == fingerprint }) else { throw .alreadyInGroup }
        if hasCluster { try checkKeyRingCapacity() }
        return try updatePairing(at: now) { $0.requestAdmission(by: fingerprint, at: now) }
    }

    /// Throws unless the ring is at most half full, which ensures that the keys of two merging clusters fit in one
    /// ring.
    private func checkKeyRingCapacity() throws(PairingError) {
        let count = keys.ring.entries.count
        guard count <= KeyRing.maxKeysFromCommands else { throw .tooManyKeys(count) }
    }

    private mutating func updatePairing(
        at now: Instant, _ change: (inout Pairing) -> [Pairing.Action]
    ) throws(PairingError) -> [Action] {
        guard !isStopped, !isStopping else { throw .stopping }
        guard var pairing else { throw .disabled }
        let pairingActions = change(&pairing)
        self.pairing = pairing
        var actions: [Action] = []
        perform(pairingActions, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    // MARK: - Events

    /// Handles a datagram with the pairing prefix. Its source is unauthenticated, so all pairing datagrams have the
    /// same length to prevent amplification.
    mutating func receivePairing(
        _ datagram: [UInt8], from source: SocketAddress, at now: Instant, into actions: inout [Action]
    ) {
        guard let pairingActions = pairing?.receive(datagram, from: source, at: now) else { return }
        perform(pairingActions, at: now, into: &actions)
    }

    mutating func handlePairingDeadline(at now: Instant, into actions: inout [Action]) {
        if pairingWrites.takeDueRetry(at: now) {
            if let offer = pairingWrites.awaitedOffer { stageJoinKey(from: offer, into: &actions) }
            storePairing(into: &actions)
        }
        guard let due = pairing?.nextDeadline, due <= now else { return }
        if let pairingActions = pairing?.deadlineReached(at: now) { perform(pairingActions, at: now, into: &actions) }
    }

    /// Passes the current peer counts to the pairing state machine.
    mutating func reconcilePairing(at now: Instant, into actions: inout [Action]) {
        let pairingActions = pairing?.updateMemberCounts(
            total: membershipView.peerCount, present: membershipView.presentPeers.count, at: now)
        if let pairingActions, !pairingActions.isEmpty { perform(pairingActions, at: now, into: &actions) }
        // Joining another group would discard the password, and let anyone set a new one. It would discard what a
        // restore has brought, too.
        if pairing?.mayGiveWay == true, records.isAdminPasswordChosen || records.isRestored,
            let stored = pairing?.establish()
        {
            perform(stored, at: now, into: &actions)
        }
        reviewProvisionalGroup(at: now, into: &actions)
        // A record staged in `init` is written on the first event.
        storePairing(into: &actions)
    }

    /// Closes the pairing window because a member has closed its own. A node that stayed open could be absorbed by
    /// another group, or may have been off when its own group closed.
    mutating func receivePairingComplete(_ payload: [UInt8], at now: Instant, into actions: inout [Action]) {
        let isOperatorCommand = payload.count > 1 && payload[1] == 1
        let pairingActions = isOperatorCommand ? pairing?.closeNow() : pairing?.handleGroupComplete(at: now)
        let isSenderProvisional = payload.count > 1 && payload[1] == 2
        let confirmation = isSenderProvisional ? nil : pairing?.confirm()
        perform((pairingActions ?? []) + (confirmation ?? []), at: now, into: &actions)
    }

    /// The message that the window has closed. Older versions read the 2 of a provisional group as 0.
    private var pairingComplete: [UInt8] {
        [MessageKind.pairingComplete, pairing?.record.isProvisional == true ? 2 : 0]
    }

    mutating func perform(_ pairingActions: [Pairing.Action], at now: Instant, into actions: inout [Action]) {
        for action in pairingActions {
            switch action {
            case .send(let bytes, let address): actions.append(.send(bytes, to: .address(address)))
            case .sendAfterStore(let bytes, let address):
                actions += pairingWrites.sendWhenStored(.send(bytes, to: .address(address)))
            case .broadcast(let bytes): actions.append(.send(bytes, to: .broadcast))
            case .store(let record): pairingWrites.stage(record)
            case .useKey(let offer, let bringsMembers):
                joinGroup(from: offer, bringsMembers: bringsMembers, at: now, into: &actions)
            case .sendComplete(nil):
                send(pairingComplete, to: membershipView.presentAddresses.map { .address($0) }, into: &actions)
            case .sendComplete(let address?): sendPairingComplete(to: address, at: now, into: &actions)
            case .log(let event): actions.append(.log(.pairing(event)))
            }
        }
        storePairing(into: &actions)
    }

    /// Sends a rate-limited `pairingComplete`. The address may belong to a foreign host, or be a spoofed member
    /// address.
    private mutating func sendPairingComplete(to address: SocketAddress, at now: Instant, into actions: inout [Action])
    {
        guard pairingCompleteLimiter.tryAcquire(for: address, among: membershipView.presentAddresses, at: now) else {
            return
        }
        send(pairingComplete, to: .address(address), into: &actions)
    }

    /// Whether this node has peers, or had some in its previous run.
    private var hasCluster: Bool { membership.members.count > 1 || !membership.unseenPeers.isEmpty }

    /// Pins the node to its current key, because the reloaded configuration now names it.
    public mutating func pinConfiguredKey() -> [Action] {
        var actions: [Action] = []
        let before = pairing?.record
        pairing?.pin(keys.ring.newest.key)
        if let record = pairing?.record, record != before { pairingWrites.stage(record) }
        storePairing(into: &actions)
        return actions
    }

    /// Whether the configuration names the key, so that this node joins no other group.
    public var isKeyConfigured: Bool { pairing?.isKeyConfigured ?? true }

    /// Adopts another group's key. With `bringsMembers`, this node's peers receive it as in a rotation, sealed with
    /// their current key. Otherwise the node replaces its whole key ring.
    private mutating func joinGroup(
        from offer: PairingOffer, bringsMembers: Bool, at now: Instant, into actions: inout [Action]
    ) {
        // The key has already arrived by gossip.
        guard offer.key != keys.ring.newest.key else { return }
        joinSettings(
            of: offer.key, as: offer.isAdmission ? .admitted : .firstFile, bringsPeers: bringsMembers && hasCluster,
            at: now)
        resetSiteReplication(for: offer.key, at: now, into: &actions)
        // Stored peers that have not been seen yet will follow when they return.
        if bringsMembers, hasCluster {
            pairingWrites.deferUntilKeyIsStored(from: offer)
            stageJoinKey(from: offer, into: &actions)
        } else {
            let before = keys.ring
            // Also archive keys that are still being written.
            if before.isRotated || keys.pending != nil { actions.append(.archiveKeys) }
            keys = KeyRotation(KeyRing(SealingKeys(offer.key)))
            keyChanges.lastLoggedActiveKey = offer.key
            applyKeyChange(replacing: before, at: now, into: &actions)
            resetLease(for: offer.key, at: now, into: &actions)
            if offer.isAdmission {
                startup.storedPeerNames = [:]
                perform(membership.removeAllPeers(at: now), at: now, into: &actions)
            }
        }
        membership.restartDiscovery(at: now)
    }

    private mutating func stageJoinKey(from offer: PairingOffer, into actions: inout [Action]) {
        stageKeyRing((keys.pending ?? keys.ring).joining(offer.key, generation: offer.generation), into: &actions)
    }

    // MARK: - Persistence

    /// Updates pairing after a key change, so that admitted nodes get the newest key.
    mutating func updatePairingKeys(into actions: inout [Action]) {
        pairing?.updateKeyHistory(keys.ring)
        guard pairingWrites.keyRingStored(keys.ring) else { return }
        for case .store(let record) in pairing?.keyChanged(to: keys.ring.newest.key) ?? [] {
            pairingWrites.stage(record)
        }
        storePairing(into: &actions)
    }

    private mutating func storePairing(into actions: inout [Action]) {
        if let record = pairingWrites.takeNextWrite() { actions.append(.storePairing(record)) }
    }

    /// Reports that `Action.storePairing` has written the record to disk.
    public mutating func pairingStored(_ record: PairingRecord) -> [Action] {
        guard !isStopped, record == pairingWrites.pending else { return [] }
        pairing?.markRecordStored()
        return pairingWrites.completeWrite()
    }

    /// Reports that `Action.storePairing` has failed. The write is retried with backoff.
    public mutating func pairingNotStored(_ record: PairingRecord, at now: Instant) -> [Action] {
        guard !isStopped, record == pairingWrites.pending else { return [] }
        pairingWrites.scheduleRetry(at: now)
        return pairingWrites.markFailureLogged() ? [.log(.pairing(.notStored))] : []
    }

    /// The persistent pairing state; nil if pairing is disabled.
    public var pairingRecord: PairingRecord? { pairing?.record }

    var pairingStatus: PairingStatus? {
        let seesOtherCluster = diagnosis.hasProblem { $0 == .unreadable(.otherKey) }
        // An admitted node stops announcing itself, and only the node that admitted it has seen it accept.
        let awaitingAdmission = (pairing?.awaitingAdmission ?? []).filter { candidate in
            !membershipView.presentMembers.contains {
                $0.state == .alive && $0.address?.ip == candidate.address.ip && $0.since >= candidate.lastSeenAt
            }
        }
        return pairing.map {
            PairingStatus(
                state: $0.record.state, group: $0.record.group, closesAt: $0.closesAt, groupSize: $0.groupSize,
                publicKey: $0.publicKey, awaitingAdmission: awaitingAdmission,
                isWaitingForAdmission: $0.acceptsAdmission && seesOtherCluster,
                otherCluster: $0.acceptsAdmission ? otherClusterAddress(at: lastTickAt) : nil)
        }
    }
}
