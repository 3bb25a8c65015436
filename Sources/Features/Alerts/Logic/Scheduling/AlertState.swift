internal import Wire

/// Debounces the condition of one subject, and detects flapping.
struct AlertState: Sendable {
    /// What an update has changed.
    enum Transition { case raised, resolved }

    /// The last condition.
    private(set) var condition: AlertObservation
    /// Whether the alert is raised.
    private(set) var isRaised = false
    /// Whether the subject has worked for long enough to say so.
    private(set) var isHealthy = false
    /// When the current or last failure began.
    private(set) var failedAt: Instant
    /// Since when the subject has worked without interruption.
    private(set) var okSince: Instant?
    /// Since when there has been no condition for the subject.
    private var missingSince: Instant?
    /// The failing time so far, each part divided by its delay factor. Short recoveries don't reset it.
    private var failingTime = Duration.zero
    /// When the alert was last raised, oldest first.
    private var raiseTimes: [Instant] = []

    init(_ condition: AlertObservation, at now: Instant) { (self.condition, failedAt) = (condition, now) }

    /// Whether the alert has been raised so often that it now stays raised for longer.
    var isFlapping: Bool { raiseTimes.count >= AlertTiming.flapCount }

    /// Whether the subject no longer exists. One that is missing briefly, as at startup, doesn't count.
    func isRetired(_ timing: AlertTiming, at now: Instant) -> Bool {
        missingSince.map { $0.duration(to: now) >= timing.delay } ?? false
    }

    /// Applies the current condition, which is nil if the subject doesn't exist.
    mutating func update(_ new: AlertObservation?, elapsed: Duration, _ timing: AlertTiming, at now: Instant)
        -> Transition?
    {
        missingSince = new == nil ? missingSince ?? now : nil
        let lastName = condition.name
        if let new { condition = new } else { condition.state = .unknown }
        if condition.name.isEmpty { condition.name = lastName }
        okSince = condition.state == .ok ? okSince ?? now : nil
        isHealthy = false
        if case .failing(let factor) = condition.state, !isRaised {
            if failingTime == .zero { failedAt = now }
            failingTime += elapsed / max(1, factor)
            guard failingTime >= timing.delay else { return nil }
            raiseTimes = raiseTimes.filter { $0.duration(to: now) < timing.flapWindow } + [now]
            isRaised = true
            return .raised
        }
        guard let okTime = okSince?.duration(to: now) else { return nil }
        if okTime >= timing.recovery { failingTime = .zero }
        isHealthy = okTime >= (isRaised && isFlapping ? timing.flapRecovery : timing.recovery)
        guard isHealthy, isRaised else { return nil }
        isRaised = false
        return .resolved
    }
}
