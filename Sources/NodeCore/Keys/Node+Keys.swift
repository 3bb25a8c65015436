public import Membership
public import Wire

/// Why keys stay as they are.
public enum KeyRotationError: Error, Hashable, Sendable {
    /// These members have not got the newest key yet, so an earlier rotation is under way.
    case rotationInProgress([String])
    /// These members run a version that cannot be given a key.
    case unsupportedMembers([String])
    /// There are so many keys already.
    case tooManyKeys(Int)
    /// There is but one key, or none that a rotation has replaced.
    case nothingToDrop
    /// These members would be locked out: their names, and whether they are up.
    case wouldLockOut([OutdatedMember])
    /// All that are up have the newest key, but some do not seal with it yet.
    case notConverged
    /// The node is stopping.
    case stopping

    /// A member that lacks the newest key, or of whom that is not known.
    public struct OutdatedMember: Hashable, Sendable {
        /// Which.
        public let node: NodeID
        /// Its name.
        public let name: String
        /// What is believed of it. Whoever has not been heard since this node started is as good as dead.
        public let state: Member.State
        /// Whether its version can be given keys.
        public let canReceiveKeys: Bool

        /// A member of this name in this state.
        public init(node: NodeID, name: String, state: Member.State, canReceiveKeys: Bool = true) {
            self.node = node
            self.name = name
            self.state = state
            self.canReceiveKeys = canReceiveKeys
        }
    }
}

extension Node {
    // MARK: - What people ask

    /// Begins to replace the cluster's key by this fresh one. It goes to every member sealed under a key that this member
    /// has, and seals once all that are present have it on their disks.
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

    /// Drops every key but the newest, here and at every member. Refused while a member lacks that one, unless forced.
    public mutating func dropOldKeys(force: Bool = false, at now: Instant) throws(KeyRotationError) -> [Action] {
        guard !isStopped, !isStopping else { throw .stopping }
        // By force also while a newer key is on its way to the disk.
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

    /// Who would be locked out if the older keys were dropped now: the dead, and those that a person has stopped, come back.
    /// Before the first rotation there is nobody: each one's file says what it has.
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
        // What those have that were not heard yet, nobody can tell.
        guard keys.ring.entries.count > 1 else { return known }
        return known
            + membership.unseenPeers.map { KeyRotationError.OutdatedMember(node: $0.id, name: $0.name, state: .dead) }
    }

    // MARK: - What happens

    /// The ring is on the disk, as was asked for.
    public mutating func keysStored(_ ring: KeyRing, at now: Instant) -> [Action] {
        let before = keys.ring
        guard !isStopped, keys.commit(ring, at: now) else { return [] }
        var actions: [Action] = []
        applyKeyChange(replacing: before, at: now, into: &actions)
        // With another cluster's key there may be others to be heard.
        if keys.ring.newest.key != before.newest.key { membership.restartDiscovery(at: now) }
        reconcile(at: now, into: &actions)
        // Only now: what this node says of its keys goes first.
        for address in keys.takeReplyRecipients() { sendKeyRing(to: address, into: &actions) }
        return actions
    }

    /// The ring could not be written to the disk.
    public mutating func keysNotStored(_ ring: KeyRing, at now: Instant) -> [Action] {
        keys.discardPending(ring)
        guard !isStopped else { return [] }
        // Nobody else would give this node the key of the cluster that it joins.
        if pairingStorage.awaitedOffer != nil, keys.pending == nil { pairingStorage.scheduleRetry(at: now) }
        guard !keyNotifications.hasLoggedStoreFailure else { return [] }
        keyNotifications.hasLoggedStoreFailure = true
        return [.log(.keys(.notStored))]
    }

    /// The configuration names these keys now, and this ring follows from them (`KeyRing.applying(file:)`).
    public mutating func setKeyRing(_ ring: KeyRing, at now: Instant) -> [Action] {
        guard !isStopped, ring != keys.ring else { return [] }
        var actions: [Action] = []
        if ring.isRotated {
            stageKeyRing(ring, into: &actions)
        } else {
            // Nothing is stored of what the file says by itself.
            let before = keys.ring
            keys = KeyRotation(ring)
            applyKeyChange(replacing: before, at: now, into: &actions)
        }
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Replaces the keys by those that the configuration names: the first seals, each one opens.
    public mutating func rotate(to sealingKeys: SealingKeys, at now: Instant) -> [Action] {
        setKeyRing(keys.ring.applying(file: sealingKeys).ring, at: now)
    }

    /// The keys that are in force.
    public var keyRing: KeyRing { keys.ring }

    mutating func receiveKeys(_ payload: [UInt8], from source: SocketAddress, into actions: inout [Action]) {
        guard let message = try? KeyMessage(decoding: payload) else { return ignored.increment("malformed keys") }
        if let next = keys.receive(message.ring, from: source) { actions.append(.storeKeys(next)) }
        for address in keys.takeReplyRecipients() { sendKeyRing(to: address, into: &actions) }
    }

    mutating func handleKeysDeadline(at now: Instant, into actions: inout [Action]) {
        if keys.expireRetiringKeys(at: now) { link.replaceKeys(keys.sealingKeys) }
        for address in keys.takeDueRecipients(at: now) { sendKeyRing(to: address, into: &actions) }
    }

    /// Draws the conclusions from what the members say of their keys, if something has changed.
    mutating func reconcileKeys(at now: Instant, into actions: inout [Action]) {
        guard keyNotifications.isStale else { return }
        keyNotifications.isStale = false
        keys.update(membership.members, localNode: session.node, at: now)
        if keys.summary != keyNotifications.lastGossiped { updateMemberInfo(at: now, into: &actions) }
        let newest = keys.ring.newest.key
        if keys.ring.isRotated, keys.summary.sealsWithNewest, keyNotifications.lastLoggedActiveKey != newest {
            keyNotifications.lastLoggedActiveKey = newest
            actions.append(.log(.keys(.activated(newest.fingerprint))))
        }
        // Own news makes them stale again, but tells nothing new.
        keyNotifications.isStale = false
        for address in keys.takeDueRecipients(at: now) { sendKeyRing(to: address, into: &actions) }
    }

    mutating func stageKeyRing(_ next: KeyRing, into actions: inout [Action]) {
        if let next = keys.stage(next) { actions.append(.storeKeys(next)) }
    }

    mutating func applyKeyChange(replacing before: KeyRing, at now: Instant, into actions: inout [Action]) {
        keyNotifications.hasLoggedStoreFailure = false
        keyNotifications.isStale = true
        link.replaceKeys(keys.sealingKeys)
        updatePairingKeys(into: &actions)
        updateSiteKeys(replacing: before, at: now, into: &actions)
        let newest = keys.ring.newest.key
        if newest != before.newest.key, keys.ring.isRotated {
            actions.append(.log(.keys(.received(newest.fingerprint))))
        }
        let gone = before.entries.map(\.key).filter { key in !keys.ring.entries.contains { $0.key == key } }
        if !gone.isEmpty, keys.ring.isRotated {
            actions.append(.log(.keys(.dropped(gone.map(\.fingerprint)))))
        }
    }

    private mutating func sendKeyRing(to address: SocketAddress, into actions: inout [Action]) {
        send(KeyMessage(keys.ring).encoded, to: .address(address), into: &actions)
    }

    // MARK: - What seals

    /// The keys that a payload for this destination is sealed with, one datagram for each.
    mutating func selectKeys(for destination: Destination) -> [ClusterKey] {
        switch destination {
        case .address(let address): keys.keys(for: address, lastSeen: link.observedKey(at: address))
        case .multicast: [keys.nextMulticastKey()]
        case .broadcast: keys.broadcastKeys
        }
    }
}
