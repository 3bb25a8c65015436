public import Wire

/// What people say.
extension Pairing {
    /// Lets in the node with this fingerprint, if it asks within the time of a window.
    /// - Returns: nil if none of another group that is heard has it.
    public mutating func admit(_ fingerprint: String, at now: Instant) -> [Action]? {
        let match = candidates.all.first { $0.group != record.group && $0.key.fingerprint == fingerprint }
        guard let key = match?.key else { return nil }
        admitted[key] = now.advanced(by: configuration.window)
        return candidates.indices { $0.key == key }.flatMap { makeOffer(to: $0, at: now) }
    }

    /// The configuration names the key from now on.
    public mutating func pin(_ key: ClusterKey) {
        isKeyConfigured = true
        record = PairingRecord(configured: key)
        closesAt = nil
        endAdmissionRequest()
    }

    /// Asks to be admitted by another group, though this one is complete.
    ///
    /// `fingerprint` is that of the node which is to let it in: without it the first stranger could. Meanwhile it takes no
    /// other key.
    public mutating func requestAdmission(by fingerprint: String, at now: Instant) -> [Action] {
        expectedFingerprint = fingerprint
        expectedKey = candidates.all.first { $0.key.fingerprint == fingerprint }?.key
        announcedNonce = makeSecureNonce()
        requestExpiresAt = now.advanced(by: configuration.window)
        announceAt = now
        return []
    }

    /// Takes nobody in by itself any more.
    public mutating func closeNow() -> [Action] {
        var actions: [Action] = []
        if isOpen || hasPeers, record.state != .closed { close(into: &actions) }
        return actions
    }

    /// Gathers nodes again, for a while.
    public mutating func reopen(at now: Instant) -> [Action] {
        record.state = .open
        isReopened = true
        latestCloseAt = now.advanced(by: configuration.maxWindow)
        extendWindow(at: now)
        announceAt = now
        return [.store(record), .log(.opened)]
    }

    /// People are told of who begins to ask, but not of each one where somebody makes up thousands: the status lists them.
    mutating func logAdmissionRequest(from other: Candidate, at now: Instant) -> [Action] {
        if let lastLoggedAt, now < lastLoggedAt.advanced(by: .seconds(10)) { return [] }
        lastLoggedAt = now
        return [.log(.admissionRequested(other))]
    }
}
