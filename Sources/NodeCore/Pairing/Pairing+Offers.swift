internal import Wire

/// How a key goes from one node to another: an announcement is answered by an offer, and that by an acceptance.
extension Pairing {
    // MARK: - Offers to others

    mutating func handleAnnouncement(
        _ announcement: PairingMessage.Announcement, _ message: PairingMessage, from source: SocketAddress,
        at now: Instant
    ) -> [Action] {
        matchExpectedKey(message.sender)
        let wasRequesting = candidates.all.contains { $0.key == message.sender && needsAdmission($0) }
        let candidate = Candidate(key: message.sender, announcement, message.nonce, source, at: now)
        // Those that go before strangers. With all of `self` in it the candidates would be copied each time.
        let isKnown = { [verifiedPeers, admitted, expectedKey] key in
            verifiedPeers.contains(key) || admitted[key] != nil || key == expectedKey
        }
        guard let index = candidates.upsert(candidate, isKnown: isKnown) else { return ignore(.tooMany) }
        let other = candidates[index]
        var actions: [Action] = !wasRequesting && needsAdmission(other) ? logAdmissionRequest(from: other, at: now) : []
        if joinsAutomatically(other) || admitted[other.key] != nil { actions += makeOffer(to: index, at: now) }
        // One that has not heard yet that its group is complete.
        if record.state == .closed, other.isOpen, other.group == record.group {
            actions.append(.sendComplete(to: source))
        }
        return actions
    }

    /// Whether a person has named this node.
    private func isApproved(_ key: PairingPublicKey) -> Bool {
        admitted[key] != nil || key == expectedKey
    }

    /// Notes whether this is the one that is to let this node in.
    private mutating func matchExpectedKey(_ key: PairingPublicKey) {
        if let expectedFingerprint, expectedKey == nil, key.fingerprint == expectedFingerprint { expectedKey = key }
    }

    private func joinsAutomatically(_ other: Candidate) -> Bool {
        isOpen && other.isOpen && !other.isEstablished && other.group != record.group
            && (hasPrecedence || record.group < other.group)
    }

    mutating func makeOffer(to index: Int, at now: Instant) -> [Action] {
        var other = candidates[index]
        if let last = other.offeredAt, now < last.advanced(by: configuration.minOfferInterval) { return [] }
        guard !other.isAnswered, isStored else { return [] }
        guard rateLimiter.tryAcquire(other.address.ip, isApproved: isApproved(other.key), at: now) else {
            return ignore(.tooMany)
        }
        let nonce = makeSecureNonce()
        let offer = PairingOffer(
            group: record.group, key: record.key, generation: generation,
            isAdmission: !joinsAutomatically(other) || (other.requestsAdmission && admitted[other.key] != nil),
            isEstablished: hasPrecedence)
        guard let datagram = identity.sealOffer(offer, to: other.key, announcedNonce: other.nonce, nonce: nonce) else {
            return ignore(.badKey)
        }
        (other.offeredAt, other.offerNonce, other.isAnswered) = (now, nonce, true)
        candidates[index] = other
        return [.send(datagram, to: other.address)]
    }

    mutating func handleAcceptance(
        _ sealed: [UInt8], _ message: PairingMessage, from index: Int, at now: Instant
    ) -> [Action] {
        var other = candidates[index]
        guard let offered = other.offerNonce,
            rateLimiter.tryAcquire(other.address.ip, isApproved: isApproved(other.key), at: now)
        else { return ignore(.tooMany) }
        let acceptedGroup = identity.openAcceptance(sealed, by: other.key, nonce: message.nonce, offerNonce: offered)
        // One offer is worth one computation, whoever answers it.
        other.offerNonce = nil
        other.group = acceptedGroup ?? other.group
        candidates[index] = other
        guard let group = acceptedGroup else { return ignore(.forged) }
        // It was heard from several addresses, perhaps, and asks from none of them any more.
        for index in candidates.indices(where: { $0.key == other.key }) { candidates[index].group = group }
        admitted[other.key] = nil
        guard group == record.group else { return [] }
        // One that has several addresses answers from each.
        guard markVerified(other.key, at: now) else { return [] }
        var actions = recordPeersIfNeeded()
        // Who was alone and has let somebody in is a cluster.
        if record.state == .alone { close(into: &actions) }
        return actions + [.log(.nodeJoined(other, count: groupSize))]
    }

    /// This one is in the group. Returns whether that is new.
    @discardableResult
    private mutating func markVerified(_ key: PairingPublicKey, at now: Instant) -> Bool {
        guard verifiedPeers.count < configuration.maxCandidates, verifiedPeers.insert(key).inserted else {
            return false
        }
        extendWindow(at: now)
        return true
    }

    // MARK: - Offers of others

    mutating func handleOffer(
        _ sealed: [UInt8], _ message: PairingMessage, from source: SocketAddress, at now: Instant
    ) -> [Action] {
        let sender = message.sender
        guard !isKeyConfigured, record.state != .closed || requestExpiresAt != nil else { return ignore(.notWanted) }
        matchExpectedKey(sender)
        guard rateLimiter.tryAcquire(source.ip, isApproved: sender == expectedKey, at: now) else {
            return ignore(.tooMany)
        }
        let opened = identity.openOffer(sealed, from: sender, nonce: message.nonce, announcedNonce: announcedNonce)
        guard let offer = opened else { return ignore(.forged) }
        let isSame = offer.group == record.group && offer.key == record.key
        guard isSame || shouldAccept(offer, from: sender, at: now) else { return ignore(.notWanted) }
        guard !droppedKeyHints.contains(offer.key.hint) else {
            endAdmissionRequest()
            return ignore(.notWanted) + [.log(.droppedKeyOffered)]
        }
        for index in candidates.indices(where: { $0.key == sender && $0.address == source }) {
            candidates[index].group = offer.group
        }
        var actions: [Action] = []
        if !isSame { join(offer, at: now, into: &actions) }
        markVerified(sender, at: now)
        actions += recordPeersIfNeeded()
        let acceptance = identity.sealAcceptance(
            of: offer.group, from: sender, offerNonce: message.nonce, nonce: makeSecureNonce())
        return actions + (acceptance.map { [.sendAfterStore($0, to: source)] } ?? [])
    }

    /// Whether it takes the key of whoever admits it; where a person has named one, of that one alone.
    var acceptsAdmission: Bool {
        !isKeyConfigured && (requestExpiresAt != nil || (!isEstablished && !hasPeers && record.state != .closed))
    }

    private func shouldAccept(_ offer: PairingOffer, from sender: PairingPublicKey, at now: Instant) -> Bool {
        guard offer.isAdmission else {
            // Who asks by a person's word goes nowhere else meanwhile.
            return isOpen && !isEstablished && requestExpiresAt == nil && takesPrecedence(offer)
                && (!hasPeers || canSwitchGroup(sender, at: now))
        }
        // Of two that admit each other the higher group goes: they must not change places.
        if admitted[sender] != nil, record.group < offer.group { return false }
        return acceptsAdmission && (requestExpiresAt == nil || sender == expectedKey)
    }

    /// Whether that group goes before its own. The order of all groups is the same for all nodes, so nobody goes in circles.
    private func takesPrecedence(_ offer: PairingOffer) -> Bool {
        let isLower = offer.group < record.group
        guard offer.isEstablished else { return isLower && !hasJoinedEstablishedGroup }
        return isLower || (!hasJoinedEstablishedGroup && offer.group != record.group)
    }

    /// Whether its company has the time to come along before it is complete. One of them that has gone already is followed.
    private func canSwitchGroup(_ sender: PairingPublicKey, at now: Instant) -> Bool {
        verifiedPeers.contains(sender)
            || closesAt.map { now.advanced(by: configuration.followGracePeriod) < $0 } ?? false
    }

    private mutating func join(_ offer: PairingOffer, at now: Instant, into actions: inout [Action]) {
        let wasRequested = requestExpiresAt != nil
        record.group = offer.group
        record.key = offer.key
        record.isConfigured = false
        if offer.isAdmission { record.state = .closed }
        record.isEstablished = offer.isAdmission
        hasJoinedEstablishedGroup = offer.isEstablished
        record.hasMetOthers = true
        isStored = false
        (verifiedPeers, isReopened, restartedWithPeers) = ([], false, false)
        staysOpenUntil = now.advanced(by: configuration.followGracePeriod)
        endAdmissionRequest()
        extendWindow(at: now)
        announceAt = now
        actions += [.store(record), .useKey(offer, bringsMembers: wasRequested), .log(.joinedGroup(offer.group))]
    }
}
