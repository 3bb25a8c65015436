public import Membership
public import Wire

/// Why a request to rotate or drop keys was rejected.
public enum KeyRotationError: Error, Hashable, Sendable {
    /// An earlier rotation is in progress: these members do not have the newest key yet.
    case rotationInProgress([String])
    /// These members run a version that cannot receive keys.
    case unsupportedMembers([String])
    /// The ring is full, with this many keys.
    case tooManyKeys(Int)
    /// There is only one key, or there has been no rotation.
    case nothingToDrop
    /// Dropping the old keys would lock out these members.
    case wouldLockOut([OutdatedMember])
    /// All present members have the newest key, but some do not seal with it yet.
    case notConverged
    /// The node is stopping.
    case stopping

    /// A member that lacks the newest key, or is not known to have it.
    public struct OutdatedMember: Hashable, Sendable {
        /// The member's node ID.
        public let node: NodeID
        /// The member's name.
        public let name: String
        /// The membership state. A peer that has not been seen since this node started counts as dead.
        public let state: Member.State
        /// Whether the member's version can receive keys.
        public let canReceiveKeys: Bool

        /// Creates an entry for a member.
        public init(node: NodeID, name: String, state: Member.State, canReceiveKeys: Bool = true) {
            self.node = node
            self.name = name
            self.state = state
            self.canReceiveKeys = canReceiveKeys
        }
    }
}

extension Node {
    // MARK: - Operator commands

    /// Starts rotating the cluster key to `key`.
    ///
    /// Each member receives it sealed with a key that it already has. The new key is used once all present members have
    /// stored it.
    public mutating func rotateKey(to key: ClusterKey, at now: Instant) throws(KeyRotationError) -> [Action] {
        guard !isStopped, !isStopping else { throw .stopping }
        let present = membershipView.presentMembers
        let tooOld = present.filter { $0.info.keys == nil }
        guard tooOld.isEmpty else { throw .unsupportedMembers(tooOld.map(\.info.name)) }
        let lacking = present.filter { $0.info.keys?.newestHint != keys.ring.newest.key.hint }
        guard lacking.isEmpty, keys.pending == nil else { throw .rotationInProgress(lacking.map(\.info.name)) }
        guard let next = keys.ring.adding(key, limit: KeyRing.maxKeysFromCommands) else {
            throw .tooManyKeys(keys.ring.entries.count)
        }
        var actions: [Action] = [.log(.keys(.rotationStarted(key.fingerprint)))]
        stageKeyRing(next, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Drops all keys but the newest, on every member. Fails while a member lacks the newest key, unless forced.
    public mutating func dropOldKeys(force: Bool = false, at now: Instant) throws(KeyRotationError) -> [Action] {
        guard !isStopped, !isStopping else { throw .stopping }
        // With `force`, this also works while a newer key is being stored.
        guard let next = (keys.pending ?? keys.ring).droppingOldKeys() else { throw .nothingToDrop }
        if !force {
            let lacking = membersLackingKey
            guard lacking.isEmpty else { throw .wouldLockOut(lacking) }
            guard keys.isConverged, keys.pending == nil else { throw .notConverged }
        }
        var actions: [Action] = []
        stageKeyRing(next, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// The members that dropping the old keys would lock out, including dead and stopped ones, which may return. Empty
    /// before the first rotation, when each node's keys come from its own file.
    var membersLackingKey: [KeyRotationError.OutdatedMember] {
        unsortedMembersLackingKey.sorted { NameOrder.isBefore($0.name, $1.name) }
    }

    private var unsortedMembersLackingKey: [KeyRotationError.OutdatedMember] {
        guard keys.ring.isRotated else { return [] }
        let members = membership.members.filter {
            $0.id != session.node && $0.info.keys?.newestHint != keys.ring.newest.key.hint
        }
        let known = members.map {
            KeyRotationError.OutdatedMember(
                node: $0.id, name: $0.info.name, state: $0.state, canReceiveKeys: $0.info.keys != nil)
        }
        // The keys of peers not seen since startup are unknown.
        guard keys.ring.entries.count > 1 else { return known }
        return known
            + membership.unseenPeers.map { KeyRotationError.OutdatedMember(node: $0.id, name: $0.name, state: .dead) }
    }

    // MARK: - Events

    /// Reports that `Action.storeKeys` has written the ring to disk.
    public mutating func keysStored(_ ring: KeyRing, at now: Instant) -> [Action] {
        let before = keys.ring
        guard !isStopped, keys.commit(ring, at: now) else { return [] }
        var actions: [Action] = []
        applyKeyChange(replacing: before, at: now, into: &actions)
        // Another cluster's key may make new peers reachable.
        if keys.ring.newest.key != before.newest.key { membership.restartDiscovery(at: now) }
        reconcile(at: now, into: &actions)
        // Reply last, so that this node's updated key summary is sent first.
        for address in keys.takeReplyRecipients() { sendKeyRing(to: address, into: &actions) }
        return actions
    }

    /// Reports that `Action.storeKeys` has failed.
    public mutating func keysNotStored(_ ring: KeyRing, at now: Instant) -> [Action] {
        keys.discardPending(ring)
        guard !isStopped else { return [] }
        // Retry locally: no peer will resend the key of the cluster being joined.
        if pairingWrites.awaitedOffer != nil, keys.pending == nil { pairingWrites.scheduleRetry(at: now) }
        guard !keyChanges.hasLoggedStoreFailure else { return [] }
        keyChanges.hasLoggedStoreFailure = true
        return [.log(.keys(.notStored))]
    }

    /// Applies the ring that results from a changed configuration (see `KeyRing.applying(file:)`).
    public mutating func setKeyRing(_ ring: KeyRing, at now: Instant) -> [Action] {
        guard !isStopped, ring != keys.ring else { return [] }
        var actions: [Action] = []
        if ring.isRotated {
            stageKeyRing(ring, into: &actions)
        } else {
            // A ring that comes from the configuration alone is not stored.
            let before = keys.ring
            keys = KeyRotation(ring)
            applyKeyChange(replacing: before, at: now, into: &actions)
        }
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Applies the keys from the configuration. The first one encrypts, and all are accepted for decryption.
    public mutating func applyConfiguredKeys(_ sealingKeys: SealingKeys, at now: Instant) -> [Action] {
        setKeyRing(keys.ring.applying(file: sealingKeys).ring, at: now)
    }

    /// The key ring in effect.
    public var keyRing: KeyRing { keys.ring }

    /// Merges a member's key ring into this node's, and replies if the member lacks something.
    mutating func receiveKeys(_ payload: [UInt8], from source: SocketAddress, into actions: inout [Action]) {
        guard let message = try? KeyMessage(decoding: payload) else { return ignored.increment("malformed keys") }
        if let next = keys.receive(message.ring, from: source) { actions.append(.storeKeys(next)) }
        for address in keys.takeReplyRecipients() { sendKeyRing(to: address, into: &actions) }
    }

    mutating func handleKeysDeadline(at now: Instant, into actions: inout [Action]) {
        if keys.expireRetiringKeys(at: now) { link.replaceKeys(keys.sealingKeys) }
        for address in keys.takeDueRecipients(at: now) { sendKeyRing(to: address, into: &actions) }
    }

    /// Updates key selection and distribution from the members' key summaries, if anything has changed.
    mutating func reconcileKeys(at now: Instant, into actions: inout [Action]) {
        guard keyChanges.isStale else { return }
        keyChanges.isStale = false
        keys.update(membership.members, localNode: session.node, at: now)
        if keys.summary != keyChanges.lastGossiped { updateMemberInfo(at: now, into: &actions) }
        let newest = keys.ring.newest.key
        if keys.ring.isRotated, keys.summary.sealsWithNewest, keyChanges.lastLoggedActiveKey != newest {
            keyChanges.lastLoggedActiveKey = newest
            actions.append(.log(.keys(.activated(newest.fingerprint))))
        }
        // Gossiping this node's own update sets the flag again, but changes nothing.
        keyChanges.isStale = false
        for address in keys.takeDueRecipients(at: now) { sendKeyRing(to: address, into: &actions) }
    }

    /// Asks the daemon to store a changed ring. It takes effect in `keysStored`.
    mutating func stageKeyRing(_ next: KeyRing, into actions: inout [Action]) {
        if let next = keys.stage(next) { actions.append(.storeKeys(next)) }
    }

    /// Passes the ring now in effect to the link, pairing and site replication, and logs the differences.
    mutating func applyKeyChange(replacing before: KeyRing, at now: Instant, into actions: inout [Action]) {
        keyChanges.hasLoggedStoreFailure = false
        keyChanges.isStale = true
        link.replaceKeys(keys.sealingKeys)
        updatePairingKeys(into: &actions)
        updateSiteKeys(replacing: before, at: now, into: &actions)
        let newest = keys.ring.newest.key
        if newest != before.newest.key, keys.ring.isRotated {
            actions.append(.log(.keys(.received(newest.fingerprint))))
        }
        let removed = before.entries.map(\.key).filter { key in !keys.ring.entries.contains { $0.key == key } }
        if !removed.isEmpty, keys.ring.isRotated {
            actions.append(.log(.keys(.dropped(removed.map(\.fingerprint)))))
        }
    }

    private mutating func sendKeyRing(to address: SocketAddress, into actions: inout [Action]) {
        send(KeyMessage(keys.ring).encoded, to: .address(address), into: &actions)
    }

    // MARK: - Key selection

    /// The keys to seal a payload with for this destination. One datagram is sent per key.
    mutating func selectKeys(for destination: Destination) -> [ClusterKey] {
        switch destination {
        case .address(let address): keys.keys(for: address, lastSeen: link.observedKey(at: address))
        case .multicast: [keys.nextMulticastKey()]
        case .broadcast: keys.broadcastKeys
        }
    }
}
