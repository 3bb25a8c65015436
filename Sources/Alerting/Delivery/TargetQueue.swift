internal import Wire

/// The delivery state of one target: its request in flight, its backoff, and the alerts that it has missed.
struct TargetQueue: Sendable {
    /// The settings of the target.
    private(set) var target: AlertTarget
    /// The alerts that were raised and resolved without the target being told. Each subject has at most one.
    var missed: [AlertSubject: Alert] = [:]
    /// The alerts of the request in flight.
    private(set) var inFlight: [Alert]?
    /// The number of consecutive failures.
    var failures = 0
    /// Whether the next request is a probe. If neither another home nor the target can be reached, this home may be
    /// offline. Its links then need time to come back before it reports the other home.
    private(set) var needsProbe = false
    /// The earliest time of the next request.
    private var notBefore: Instant?
    /// Since when alerts have been waiting.
    private var pendingSince: Instant?

    init(_ target: AlertTarget) { self.target = target }

    /// Takes over changed settings. They may be the remedy for a failure, so the backoff ends.
    mutating func apply(_ new: AlertTarget) {
        if new != target { (target, notBefore, failures, needsProbe) = (new, nil, 0, false) }
    }

    /// Starts a request for the pending alerts if one is due. Returns whether it has.
    mutating func start(_ pending: [Alert], _ timing: AlertTiming, at now: Instant) -> Bool {
        guard inFlight == nil else { return false }
        needsProbe = needsProbe && Self.reportsHome(pending)
        pendingSince = pending.isEmpty ? nil : pendingSince ?? now
        guard let pendingSince, failures > 0 || pendingSince.duration(to: now) >= timing.groupingWindow,
            notBefore ?? now <= now
        else { return false }
        inFlight = pending
        return true
    }

    /// Ends the request in flight, and sets the time of the next one.
    mutating func finish(_ error: DeliveryError?, _ timing: AlertTiming, at now: Instant) {
        let wasProbe = needsProbe
        needsProbe = error?.isUnreachable == true && !target.isLocal && Self.reportsHome(inFlight ?? [])
        inFlight = nil
        if wasProbe, error == nil {
            notBefore = now.advanced(by: timing.linkRecovery)
            return
        }
        guard let error else {
            (failures, pendingSince, notBefore) = (0, nil, now.advanced(by: timing.messageInterval))
            return
        }
        failures += 1
        notBefore = now.advanced(by: max(timing.backoff(afterFailures: failures), error.retryAfter ?? .zero))
    }

    private static func reportsHome(_ alerts: [Alert]) -> Bool {
        alerts.contains { $0.subject.kind == .homeGone && $0.change == .raised }
    }
}
