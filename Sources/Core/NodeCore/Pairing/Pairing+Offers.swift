internal import Wire

/// The pairing handshake, which transfers a cluster key: announcement, offer, acceptance.
extension Pairing {
    // MARK: - Outgoing offers

    /// Records the sender as a candidate, and offers it the key if it may join.
    mutating func handleAnnouncement(of candidate: Candidate, at now: Instant) -> [Action] {
        matchExpectedKey(candidate.key)
        let wasRequesting = candidates.all.contains { $0.key == candidate.key && needsAdmission($0) }
        // Known nodes take precedence over unknown peers. Capturing `self` would copy the candidate table on every
        // call.
        let isKnown = { [verifiedPeers, admitted, expectedKey] key in
            verifiedPeers.contains(key) || admitted[key] != nil || key == expectedKey
        }
        guard let index = candidates.upsert(candidate, isKnown: isKnown) else { return ignore(.tooMany) }
        let other = candidates[index]
        var actions: [Action] = !wasRequesting && needsAdmission(other) ? logAdmissionRequest(from: other, at: now) : []
        if joinsAutomatically(other) || admitted[other.key] != nil {
            actions += makeOffer(toCandidateAt: index, at: now)
        }
        // The sender does not know yet that its group has closed, or was confirmed.
        let isOutdated = other.isOpen || (other.requestsAdmission && !record.isProvisional)
        if record.state == .closed, isOutdated, other.group == record.group {
            actions.append(.sendComplete(to: other.address))
        }
        return actions
    }

    /// Whether an operator has named this node, either to admit it or to request admission from it.
    private func isApproved(_ key: PairingPublicKey) -> Bool {
        admitted[key] != nil || key == expectedKey
    }

    /// Caches the key if it belongs to the node that this node expects admission from.
    private mutating func matchExpectedKey(_ key: PairingPublicKey) {
        if let expectedFingerprint, expectedKey == nil, key.fingerprint == expectedFingerprint { expectedKey = key }
    }

    /// Whether the candidate's group must join this one without an operator's approval.
    private func joinsAutomatically(_ other: Candidate) -> Bool {
        isOpen && other.isOpen && !other.isEstablished && other.group != record.group
            && (hasPrecedence || record.group < other.group)
    }

    /// Sends a candidate the cluster key, encrypted for it alone, unless a rate limit or a pending write prevents that.
    mutating func makeOffer(toCandidateAt index: Int, at now: Instant) -> [Action] {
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

    /// Verifies a candidate's response to an offer, and counts the candidate as a peer.
    mutating func handleAcceptance(
        _ sealed: [UInt8], _ message: PairingMessage, fromCandidateAt index: Int, at now: Instant
    ) -> [Action] {
        var other = candidates[index]
        guard let offered = other.offerNonce,
            rateLimiter.tryAcquire(other.address.ip, isApproved: isApproved(other.key), at: now)
        else { return ignore(.tooMany) }
        let acceptedGroup = identity.openAcceptance(sealed, by: other.key, nonce: message.nonce, offerNonce: offered)
        // Each offer allows only one key agreement, no matter who responds.
        other.offerNonce = nil
        other.group = acceptedGroup ?? other.group
        candidates[index] = other
        guard let group = acceptedGroup else { return ignore(.forged) }
        // Update all of the node's entries, because it may have announced from several addresses.
        for index in candidates.indices(where: { $0.key == other.key }) { candidates[index].group = group }
        admitted[other.key] = nil
        guard group == record.group else { return [] }
        // A node with several addresses accepts from each of them; report it only once.
        guard markVerified(other.key, at: now) else { return [] }
        var actions = recordPeersIfNeeded()
        // A lone node that has admitted another is now a cluster.
        if record.state == .alone { close(into: &actions) }
        return actions + [.log(.nodeJoined(other, count: groupSize))]
    }

    /// Records that a node has proven to be in this group. Returns whether it was newly added.
    @discardableResult
    private mutating func markVerified(_ key: PairingPublicKey, at now: Instant) -> Bool {
        guard verifiedPeers.count < configuration.maxCandidates, verifiedPeers.insert(key).inserted else {
            return false
        }
        extendWindow(at: now)
        return true
    }

    // MARK: - Incoming offers

    /// Decrypts an offer, joins the sender's group if the rules allow it, and responds with an acceptance.
    mutating func handleOffer(
        _ sealed: [UInt8], _ message: PairingMessage, from source: SocketAddress, at now: Instant
    ) -> [Action] {
        let sender = message.sender
        guard !isKeyConfigured, record.state != .closed || acceptsAdmission else { return ignore(.notWanted) }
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

    /// Whether this node accepts an admission offer. If an operator named the admitting node, only that node's offer
    /// counts.
    var acceptsAdmission: Bool {
        let isLone = !isEstablished && !hasPeers && record.state != .closed
        return !isKeyConfigured && (requestExpiresAt != nil || isLone || (record.isProvisional && hearsOtherCluster))
    }

    private func shouldAccept(_ offer: PairingOffer, from sender: PairingPublicKey, at now: Instant) -> Bool {
        guard offer.isAdmission else {
            // While an operator's admission request is pending, the node joins no other group.
            return isOpen && !isEstablished && requestExpiresAt == nil && takesPrecedence(offer)
                && (!hasPeers || canSwitchGroup(sender, at: now))
        }
        // If two nodes admit each other, only the higher group moves, so that they do not swap groups.
        if admitted[sender] != nil, record.group < offer.group { return false }
        return acceptsAdmission && (requestExpiresAt == nil || sender == expectedKey)
    }

    /// Whether the offering group takes precedence over this one. All nodes use the same order, which prevents cycles.
    private func takesPrecedence(_ offer: PairingOffer) -> Bool {
        let isLower = offer.group < record.group
        guard offer.isEstablished else { return isLower && !hasJoinedEstablishedGroup }
        return isLower || (!hasJoinedEstablishedGroup && offer.group != record.group)
    }

    /// Whether this node's peers have time to follow it before the window closes. Always true if the sender is one of
    /// them.
    private func canSwitchGroup(_ sender: PairingPublicKey, at now: Instant) -> Bool {
        verifiedPeers.contains(sender)
            || closesAt.map { now.advanced(by: configuration.followGracePeriod) < $0 } ?? false
    }

    /// Adopts the offer's group and key.
    private mutating func join(_ offer: PairingOffer, at now: Instant, into actions: inout [Action]) {
        let wasRequested = requestExpiresAt != nil
        record.group = offer.group
        record.key = offer.key
        record.isConfigured = false
        if offer.isAdmission { record.state = .closed }
        if offer.isAdmission || offer.isEstablished { record.isProvisional = false }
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
