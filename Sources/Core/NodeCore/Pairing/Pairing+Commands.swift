public import Wire

/// Operator commands.
extension Pairing {
    /// Admits the node with this fingerprint. The approval lasts for one pairing window.
    /// - Returns: Nil if no candidate from another group has the fingerprint.
    public mutating func admit(_ fingerprint: String, at now: Instant) -> [Action]? {
        let match = candidates.all.first { $0.group != record.group && $0.key.fingerprint == fingerprint }
        guard let key = match?.key else { return nil }
        admitted[key] = now.advanced(by: configuration.window)
        return confirm() + candidates.indices { $0.key == key }.flatMap { makeOffer(toCandidateAt: $0, at: now) }
    }

    /// Switches to a key from the configuration and stops pairing, so that the node joins no other group.
    public mutating func pin(_ key: ClusterKey) {
        isKeyConfigured = true
        record = PairingRecord(configured: key)
        closesAt = nil
        endAdmissionRequest()
    }

    /// Requests admission to another group, even if this node's own group is closed.
    ///
    /// `fingerprint` identifies the only node whose key is accepted meanwhile; otherwise any host could admit this
    /// node.
    public mutating func requestAdmission(by fingerprint: String, at now: Instant) -> [Action] {
        expectedFingerprint = fingerprint
        expectedKey = candidates.all.first { $0.key.fingerprint == fingerprint }?.key
        announcedNonce = makeSecureNonce()
        requestExpiresAt = now.advanced(by: configuration.window)
        announceAt = now
        return []
    }

    /// Closes the pairing window, so that no more nodes join automatically.
    public mutating func closeNow() -> [Action] {
        var actions: [Action] = []
        if isOpen || hasPeers, record.state != .closed { close(into: &actions) }
        return actions + confirm()
    }

    /// Whether the group is in its first window, in which it becomes provisional if it hears another cluster.
    var mayBecomeProvisional: Bool { isOpen && !hasPrecedence && !isReopened && !isConfirmed }

    /// Reports whether another cluster is on the network.
    mutating func setHearsOtherCluster(_ isHeard: Bool) -> [Action] {
        hearsOtherCluster = isHeard
        guard mayBecomeProvisional, record.isProvisional != isHeard else { return [] }
        record.isProvisional = isHeard
        return [.store(record)]
    }

    /// Makes the group a cluster of its own. A last announcement withdraws this node's request.
    mutating func confirm() -> [Action] {
        isConfirmed = true
        guard record.isProvisional else { return [] }
        record.isProvisional = false
        return [.store(record), .broadcast(announcement)]
    }

    /// Whether the group may still give way to another one without its own operator's approval.
    var mayGiveWay: Bool { !record.isEstablished && (isOpen || record.state == .alone) }

    /// Makes the group an existing cluster. An open window stays open, and other open groups now join this one. A lone
    /// node stops asking for admission.
    mutating func establish() -> [Action] {
        record.isEstablished = true
        guard record.state == .alone else { return [.store(record)] }
        var actions: [Action] = []
        close(into: &actions)
        return actions
    }

    /// Reopens the pairing window.
    public mutating func reopen(at now: Instant) -> [Action] {
        record.state = .open
        isReopened = true
        latestCloseAt = now.advanced(by: configuration.maxWindow)
        extendWindow(at: now)
        announceAt = now
        return confirm() + [.store(record), .log(.opened)]
    }

    /// Logs an admission request, at most once per ten seconds to withstand floods. The status lists all requests.
    mutating func logAdmissionRequest(from other: Candidate, at now: Instant) -> [Action] {
        if let lastLoggedAt, now < lastLoggedAt.advanced(by: .seconds(10)) { return [] }
        lastLoggedAt = now
        return [.log(.admissionRequested(other))]
    }
}
