import Wire

/// A promise that did not hold.
struct Violation: Hashable, Sendable, CustomStringConvertible {
    let checker: String
    let at: Instant
    let message: String

    var description: String { "\(at) \(checker): \(message)" }
}

/// Watches one promise. It is asked when something has changed that it can see, and at `nextDeadline`, so that it sees
/// every state and how long each lasted.
protocol Checker {
    mutating func check(_ world: some WorldView, at now: Instant) -> Violation?
    /// When the promise will have been broken if nothing changes until then.
    var nextDeadline: Instant? { get }
}

extension Checker {
    var name: String { "\(Self.self)" }

    func violation(at now: Instant, _ message: String) -> Violation {
        Violation(checker: name, at: now, message: message)
    }
}

/// Since when things have been so. What is no longer so is forgotten; what is so again begins anew.
struct ConditionTimer<Condition: Hashable & Sendable>: Sendable {
    private var startTimes: [Condition: Instant] = [:]
    /// When the first of them will have held for too long.
    private(set) var nextDeadline: Instant?

    /// Those of `holding` that have held for longer than `bound`, in the order of `holding`.
    mutating func updateAndGetOverdue(_ conditions: [Condition], bound: Duration, at now: Instant) -> [Condition] {
        var updated: [Condition: Instant] = [:]
        for condition in conditions { updated[condition] = startTimes[condition] ?? now }
        startTimes = updated
        let boundExceeded = bound + .nanoseconds(1)
        nextDeadline = updated.values.min()?.advanced(by: boundExceeded)
        return conditions.filter { (startTimes[$0] ?? now).duration(to: now) > bound }
    }
}
