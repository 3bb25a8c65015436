internal import Membership
public import Wire

/// Nodes that were given no key.
extension Node {
    // MARK: - What people ask

    /// Lets in the node that asks with this fingerprint, all of it, for a part of one can be forged: it is given the
    /// cluster's key, sealed for it alone.
    /// - Returns: its name for people, and what is to be done.
    public mutating func admit(
        _ fingerprint: String, at now: Instant
    ) throws(PairingError) -> (admitted: Pairing.Candidate, actions: [Action]) {
        guard !isStopped, !isStopping else { throw .stopping }
        guard let others = pairing?.awaitingAdmission else { throw .disabled }
        guard let other = others.first(where: { $0.key.fingerprint == fingerprint }) else {
            throw .unknownFingerprint(fingerprint)
        }
        // It may bring the keys of a cluster along.
        if other.isEstablished { try checkKeyRingCapacity() }
        return (other, try updatePairing(at: now) { $0.admit(fingerprint, at: now) ?? [] })
    }

    /// Gathers nodes without a key again, for a while.
    public mutating func openPairing(at now: Instant) throws(PairingError) -> [Action] {
        try updatePairing(at: now) { $0.reopen(at: now) }
    }

    /// Gathers no more, on any node of the cluster.
    public mutating func closePairing(at now: Instant) throws(PairingError) -> [Action] {
        var actions = try updatePairing(at: now) { $0.closeNow() }
        let message = [MessageKind.pairingComplete, 1]
        send(message, to: membershipView.presentAddresses.map { .address($0) }, into: &actions)
        return actions
    }

    /// Asks another cluster to admit this node, and with it all of its own cluster.
    ///
    /// `fingerprint` is the one that the node shows which is to admit it.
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

    /// Two clusters that have no more keys than commands make find room for all of them.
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

    // MARK: - What happens

    /// A datagram that begins as those of pairing do. Nothing proves where it comes from: every one has the same length, so
    /// that no answer is longer than what provoked it.
    mutating func receivePairing(
        _ datagram: [UInt8], from source: SocketAddress, at now: Instant, into actions: inout [Action]
    ) {
        guard let pairingActions = pairing?.receive(datagram, from: source, at: now) else { return }
        perform(pairingActions, at: now, into: &actions)
    }

    mutating func handlePairingDeadline(at now: Instant, into actions: inout [Action]) {
        if pairingStorage.takeDueRetry(at: now) {
            if let offer = pairingStorage.awaitedOffer { stageJoinKey(from: offer, into: &actions) }
            storePairing(into: &actions)
        }
        guard let due = pairing?.nextDeadline, due <= now else { return }
        if let pairingActions = pairing?.deadlineReached(at: now) { perform(pairingActions, at: now, into: &actions) }
    }

    /// Pairing has to know whom the node has met.
    mutating func reconcilePairing(at now: Instant, into actions: inout [Action]) {
        let pairingActions = pairing?.updateMemberCounts(
            total: membershipView.peerCount, present: membershipView.presentPeers.count, at: now)
        if let pairingActions, !pairingActions.isEmpty { perform(pairingActions, at: now, into: &actions) }
        // That of the start waits for the first event.
        storePairing(into: &actions)
    }

    /// A member takes nobody in by itself any more, and neither does this node: one that gathers on could be taken in by
    /// another group, or was off when its own was complete.
    mutating func receivePairingComplete(_ payload: [UInt8], at now: Instant, into actions: inout [Action]) {
        let isOperatorCommand = payload.count > 1 && payload[1] == 1
        let pairingActions = isOperatorCommand ? pairing?.closeNow() : pairing?.handleGroupComplete(at: now)
        if let pairingActions { perform(pairingActions, at: now, into: &actions) }
    }

    private mutating func perform(_ pairingActions: [Pairing.Action], at now: Instant, into actions: inout [Action]) {
        for action in pairingActions {
            switch action {
            case .send(let bytes, let address): actions.append(.send(bytes, to: .address(address)))
            case .sendAfterStore(let bytes, let address):
                actions += pairingStorage.sendWhenStored(.send(bytes, to: .address(address)))
            case .broadcast(let bytes): actions.append(.send(bytes, to: .broadcast))
            case .store(let record): pairingStorage.stage(record)
            case .useKey(let offer, let bringsMembers): joinGroup(by: offer, bringsMembers, at: now, into: &actions)
            case .sendComplete(nil):
                send(
                    [MessageKind.pairingComplete, 0], to: membershipView.presentAddresses.map { .address($0) },
                    into: &actions)
            case .sendComplete(let address?): sendPairingComplete(to: address, at: now, into: &actions)
            case .log(let event): actions.append(.log(.pairing(event)))
            }
        }
        storePairing(into: &actions)
    }

    /// It may be a stranger's address, or a member's that a stranger has forged.
    private mutating func sendPairingComplete(to address: SocketAddress, at now: Instant, into actions: inout [Action])
    {
        guard pairingCompleteLimiter.tryAcquire(for: address, among: membershipView.presentAddresses, at: now) else {
            return
        }
        send([MessageKind.pairingComplete, 0], to: .address(address), into: &actions)
    }

    /// Whether this node has, or had when it last ran, others beside it.
    private var hasCluster: Bool { membership.members.count > 1 || !membership.unseenPeers.isEmpty }

    /// The configuration, read anew, names the key.
    public mutating func pinConfiguredKey() -> [Action] {
        var actions: [Action] = []
        let before = pairing?.record
        pairing?.pin(keys.ring.newest.key)
        if let record = pairing?.record, record != before { pairingStorage.stage(record) }
        storePairing(into: &actions)
        return actions
    }

    /// Whether the configuration names the key, so that this node joins no other group.
    public var isKeyConfigured: Bool { pairing?.isKeyConfigured ?? true }

    /// Takes the key of another group. Members come along: they are given it as in a rotation, sealed under the key that
    /// they have. A node by itself leaves nothing behind.
    private mutating func joinGroup(
        by offer: PairingOffer, _ bringsMembers: Bool, at now: Instant, into actions: inout [Action]
    ) {
        // It came by gossip already.
        guard offer.key != keys.ring.newest.key else { return }
        leaveSite(for: offer.key, at: now, into: &actions)
        // Those of an earlier run that were not heard yet come along, too, when they are.
        if bringsMembers, hasCluster {
            pairingStorage.wait(for: offer)
            stageJoinKey(from: offer, into: &actions)
        } else {
            let before = keys.ring
            // Those, too, that are on their way to the disk.
            if before.isRotated || keys.pending != nil { actions.append(.archiveKeys) }
            keys = KeyRotation(KeyRing(SealingKeys(offer.key)))
            keyNotifications.lastLoggedActiveKey = offer.key
            applyKeyChange(replacing: before, at: now, into: &actions)
            resetLease(for: offer.key, at: now, into: &actions)
        }
        membership.restartDiscovery(at: now)
    }

    private mutating func stageJoinKey(from offer: PairingOffer, into actions: inout [Action]) {
        stageKeyRing((keys.pending ?? keys.ring).joining(offer.key, generation: offer.generation), into: &actions)
    }

    // MARK: - What is kept

    /// The keys in force have changed: whoever is admitted gets the newest.
    mutating func updatePairingKeys(into actions: inout [Action]) {
        pairing?.updateKeyHistory(keys.ring)
        guard pairingStorage.keyRingStored(keys.ring) else { return }
        for case .store(let record) in pairing?.keyChanged(to: keys.ring.newest.key) ?? [] {
            pairingStorage.stage(record)
        }
        storePairing(into: &actions)
    }

    private mutating func storePairing(into actions: inout [Action]) {
        if let record = pairingStorage.takeNextWrite() { actions.append(.storePairing(record)) }
    }

    /// The record is on the disk, as was asked for.
    public mutating func pairingStored(_ record: PairingRecord) -> [Action] {
        guard !isStopped, record == pairingStorage.pending else { return [] }
        pairing?.markRecordStored()
        return pairingStorage.completeWrite()
    }

    /// The record could not be written to the disk. It is tried again.
    public mutating func pairingNotStored(_ record: PairingRecord, at now: Instant) -> [Action] {
        guard !isStopped, record == pairingStorage.pending else { return [] }
        pairingStorage.scheduleRetry(at: now)
        return pairingStorage.markFailureLogged() ? [.log(.pairing(.notStored))] : []
    }

    /// What of pairing is kept on disk; nil where nobody is let in.
    public var pairingRecord: PairingRecord? { pairing?.record }

    var pairingStatus: PairingStatus? {
        pairing.map {
            PairingStatus(
                state: $0.record.state, closesAt: $0.closesAt, groupSize: $0.groupSize,
                publicKey: $0.publicKey, awaitingAdmission: $0.awaitingAdmission)
        }
    }
}
