internal import Wire

/// What of pairing is on its way to the disk, and who hears that it is there.
///
/// Who has offered a key takes the receiver for a member from the moment on in which it says that it has taken it. So it says
/// that when the record is on the disk, and no power cut undoes it; until then it neither shows itself in the new group nor
/// lets others into it. A node by itself speaks with the new key at once: a power cut leaves of that a dead member at most.
/// Where members come along, the keys of both clusters are to be there before: a record of a key that no ring holds would
/// leave the others behind.
struct PairingStorage: Sendable {
    /// What is to be on the disk; nil if it is.
    private(set) var pending: PairingRecord?
    /// The key that this node's cluster is to have before the record is stored.
    private(set) var awaitedOffer: PairingOffer?
    /// When to try again what has failed.
    private(set) var retryAt: Instant?
    private var isWriteRequested = false
    private var hasLoggedFailure = false
    private var backoff = Self.minBackoff
    private var deferredResponses: [Action] = []

    private static let minBackoff = Duration.seconds(1)
    private static let maxBackoff = Duration.seconds(60)
    private static let maxDeferredResponses = 16

    /// This is to be stored, in place of whatever was to be.
    mutating func stage(_ record: PairingRecord) {
        if record.group != pending?.group { (deferredResponses, awaitedOffer) = ([], nil) }
        pending = record
        isWriteRequested = false
        (retryAt, backoff) = (nil, Self.minBackoff)
    }

    /// The record waits until the cluster has this key.
    mutating func wait(for offer: PairingOffer) { awaitedOffer = offer }

    /// These keys are in force and on the disk. Whether the cluster has what it waited for.
    mutating func keyRingStored(_ ring: KeyRing) -> Bool {
        if let offer = awaitedOffer, ring.entries.contains(where: { $0.key == offer.key }) { awaitedOffer = nil }
        return awaitedOffer == nil
    }

    /// What is to be written now, if anything is.
    mutating func takeNextWrite() -> PairingRecord? {
        guard awaitedOffer == nil, !isWriteRequested else { return nil }
        isWriteRequested = pending != nil
        return pending
    }

    /// Says this as soon as everything is on the disk, which may be now.
    mutating func sendWhenStored(_ response: Action) -> [Action] {
        guard pending != nil else { return [response] }
        if deferredResponses.count < Self.maxDeferredResponses { deferredResponses.append(response) }
        return []
    }

    /// It is on the disk. What is to be said.
    mutating func completeWrite() -> [Action] {
        defer { self = PairingStorage() }
        return deferredResponses
    }

    /// It is not, or the keys that it waits for are not.
    mutating func scheduleRetry(at now: Instant) {
        retryAt = now.advanced(by: backoff)
        backoff = min(backoff + backoff, Self.maxBackoff)
    }

    /// Whether people are to be told of it: they are, once.
    mutating func markFailureLogged() -> Bool {
        defer { hasLoggedFailure = true }
        return !hasLoggedFailure
    }

    /// Whether the time has come to try again.
    mutating func takeDueRetry(at now: Instant) -> Bool {
        guard let due = retryAt, due <= now else { return false }
        (retryAt, isWriteRequested) = (nil, false)
        return true
    }
}
