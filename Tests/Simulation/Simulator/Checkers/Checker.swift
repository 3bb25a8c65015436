import Wire

/// A failed invariant.
struct Violation: Hashable, Sendable, CustomStringConvertible {
    let checker: String
    let at: Instant
    let message: String

    var description: String { "\(at) \(checker): \(message)" }
}

/// Checks one invariant. It is called after each observable change and at `nextDeadline`, so it sees every state and
/// how long each lasted.
protocol Checker {
    /// Returns nil if the invariant holds.
    mutating func check(_ world: some WorldView, at now: Instant) -> Violation?
    /// When the invariant will be violated if nothing changes; nil if no time bound is running.
    var nextDeadline: Instant? { get }
}

extension Checker {
    var name: String { "\(Self.self)" }

    func violation(at now: Instant, _ message: String) -> Violation {
        Violation(checker: name, at: now, message: message)
    }
}

/// Tracks how long each condition has been true without interruption.
struct ConditionTimer<Condition: Hashable & Sendable>: Sendable {
    private var startTimes: [Condition: Instant] = [:]
    /// When the oldest condition will exceed the bound.
    private(set) var nextDeadline: Instant?

    /// Records that exactly `conditions` are true now. Returns those that have been true for longer than `bound`, in
    /// order.
    mutating func updateAndGetOverdue(_ conditions: [Condition], bound: Duration, at now: Instant) -> [Condition] {
        var updated: [Condition: Instant] = [:]
        for condition in conditions { updated[condition] = startTimes[condition] ?? now }
        startTimes = updated
        let boundExceeded = bound + .nanoseconds(1)
        nextDeadline = updated.values.min()?.advanced(by: boundExceeded)
        return conditions.filter { (startTimes[$0] ?? now).duration(to: now) > bound }
    }
}
