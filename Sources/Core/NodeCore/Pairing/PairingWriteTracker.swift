internal import Wire

/// Tracks the pending write of the pairing record, and holds back responses until it is durable.
///
/// The offering node counts the receiver as a member as soon as it accepts. So the acceptance is sent only once the
/// record is on disk, and until then the node neither announces the new group nor admits others. A lone node uses the
/// new key at once: a power cut leaves at most a dead member behind. If peers follow, both clusters' keys must be
/// stored before the record, because a record whose key is in no ring would strand them.
struct PairingWriteTracker: Sendable {
    /// The record to be written; nil if the disk is up to date.
    private(set) var pending: PairingRecord?
    /// The offer whose key must be in the stored ring before the record is written.
    private(set) var awaitedOffer: PairingOffer?
    /// When to retry a failed write.
    private(set) var retryAt: Instant?
    private var isWriteRequested = false
    private var hasLoggedFailure = false
    private var backoff = Backoff(from: .seconds(1), to: .seconds(60))
    private var deferredResponses: [Action] = []

    private static let maxDeferredResponses = 16

    /// Queues a record for writing, replacing any pending one.
    mutating func stage(_ record: PairingRecord) {
        if record.group != pending?.group { (deferredResponses, awaitedOffer) = ([], nil) }
        pending = record
        isWriteRequested = false
        retryAt = nil
        backoff.reset()
    }

    /// Delays the write until the offer's key is in the stored ring.
    mutating func deferUntilKeyIsStored(from offer: PairingOffer) { awaitedOffer = offer }

    /// Records that a key ring is on disk. Returns true if the pairing record may now be written.
    mutating func keyRingStored(_ ring: KeyRing) -> Bool {
        if let offer = awaitedOffer, ring.entries.contains(where: { $0.key == offer.key }) { awaitedOffer = nil }
        return awaitedOffer == nil
    }

    /// Returns the record to write now, if any, and marks the write as requested.
    mutating func takeNextWrite() -> PairingRecord? {
        guard awaitedOffer == nil, !isWriteRequested else { return nil }
        isWriteRequested = pending != nil
        return pending
    }

    /// Returns the response if no write is pending, and otherwise holds it back until the write completes.
    mutating func sendWhenStored(_ response: Action) -> [Action] {
        guard pending != nil else { return [response] }
        if deferredResponses.count < Self.maxDeferredResponses { deferredResponses.append(response) }
        return []
    }

    /// Finishes the write, and returns the responses that were held back.
    mutating func completeWrite() -> [Action] {
        defer { self = PairingWriteTracker() }
        return deferredResponses
    }

    /// Schedules a retry with backoff, after writing the record or its keys has failed.
    mutating func scheduleRetry(at now: Instant) { retryAt = now.advanced(by: backoff.next()) }

    /// Marks the failure as logged. Returns true only the first time, when the caller should log it.
    mutating func markFailureLogged() -> Bool {
        defer { hasLoggedFailure = true }
        return !hasLoggedFailure
    }

    /// Returns whether a retry is due, and if so allows the write to be requested again.
    mutating func takeDueRetry(at now: Instant) -> Bool {
        guard let due = retryAt, due <= now else { return false }
        (retryAt, isWriteRequested) = (nil, false)
        return true
    }
}
