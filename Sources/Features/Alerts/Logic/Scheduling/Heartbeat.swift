internal import Wire

/// Decides when the sending node pings the heartbeat URL.
struct Heartbeat: Sendable {
    private let interval: Duration
    private var notBefore: Instant?
    private var isInFlight = false
    private var failures = 0

    /// How many pings in a row must fail until the status says so.
    private static let reportedFailures = 3

    /// Creates a heartbeat whose first ping is due at once.
    init(interval: Duration) { self.interval = interval }

    /// Returns whether to ping now. Report the result with ``finish(error:ledger:at:)``.
    mutating func start(isAllWell: Bool, at now: Instant) -> Bool {
        guard isAllWell, !isInFlight, notBefore ?? now <= now else { return false }
        (isInFlight, notBefore) = (true, now.advanced(by: interval))
        return true
    }

    /// Records the result of a ping. A failed one isn't repeated before the next is due.
    mutating func finish(error: DeliveryError?, ledger: inout AlertLedger, at now: Instant) {
        isInFlight = false
        failures = error == nil ? 0 : failures + 1
        if let pause = error?.retryAfter { notBefore = max(notBefore ?? now, now.advanced(by: pause)) }
        if error == nil || failures == Self.reportedFailures {
            ledger.failures[AlertTarget.heartbeatName] = error?.reason
        }
    }

    /// Removes the recorded failure, when there is no heartbeat any more.
    static func removeFailure(from ledger: inout AlertLedger) {
        ledger.failures[AlertTarget.heartbeatName] = nil
    }
}
