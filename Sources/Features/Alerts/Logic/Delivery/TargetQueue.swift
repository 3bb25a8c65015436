internal import Alerting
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
    /// Whether the next request is a probe. One is sent when another home stops answering: if the target can't be
    /// reached either, this home may be offline.
    private(set) var needsProbe = false
    /// Whether the last request found that this home may be offline.
    private var wasOffline = false
    /// Until when links may come back after this home was offline, before it reports another home.
    private var linkDeadline: Instant?
    /// `isHomeFailing` of the last `start`.
    private var wasHomeFailing = false
    /// The earliest time of the next request.
    private var notBefore: Instant?
    /// Since when alerts have been waiting.
    private var pendingSince: Instant?

    init(_ target: AlertTarget) { self.target = target }

    /// Takes over changed settings. They may be the remedy for a failure, so the backoff ends.
    mutating func apply(_ new: AlertTarget) {
        if new != target { (target, notBefore, failures, needsProbe) = (new, nil, 0, false) }
    }

    /// Starts a probe, or a request for the pending alerts, if one is due. Returns whether it has.
    /// - Parameter isHomeFailing: Whether another home can't be reached, and the target has yet to hear of that.
    mutating func start(_ pending: [Alert], isHomeFailing: Bool, _ timing: AlertTiming, at now: Instant) -> Bool {
        guard inFlight == nil else { return false }
        needsProbe = isHomeFailing && !target.isLocal && (needsProbe || !wasHomeFailing)
        wasHomeFailing = isHomeFailing
        if !isHomeFailing { (wasOffline, linkDeadline) = (false, nil) }
        pendingSince = pending.isEmpty ? nil : pendingSince ?? now
        let isDue = pendingSince.map { failures > 0 || $0.duration(to: now) >= timing.groupingWindow } ?? false
        guard needsProbe || isDue, notBefore ?? now <= now, linkDeadline ?? now <= now else { return false }
        inFlight = needsProbe ? [] : pending
        return true
    }

    /// Ends the request in flight, and sets the time of the next one.
    mutating func finish(_ error: DeliveryError?, _ timing: AlertTiming, at now: Instant) {
        let wasProbe = needsProbe
        if wasOffline, error == nil { linkDeadline = now.advanced(by: timing.linkRecovery) }
        wasOffline = error?.isUnreachable == true && !target.isLocal && wasHomeFailing
        (needsProbe, inFlight) = (wasOffline, nil)
        if wasProbe, error == nil { return }
        guard let error else {
            (failures, pendingSince, notBefore) = (0, nil, now.advanced(by: timing.messageInterval))
            return
        }
        failures += 1
        notBefore = now.advanced(by: max(timing.backoff(afterFailures: failures), error.retryAfter ?? .zero))
    }
}
