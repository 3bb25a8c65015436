import Wire

/// Whom we call without knowing whether anybody listens, and when: quickly at first, then ever more slowly, for ever.
struct HelloSchedule: Sendable {
    enum Target: Hashable, Sendable {
        /// Everybody on each interface.
        case broadcast
        /// A configured address.
        case address(SocketAddress)
        /// A peer that was a member once.
        case peer(NodeID)
    }

    private struct Entry: Sendable {
        let target: Target
        var next: Instant
        var interval: Duration
        var maxInterval: Duration
    }

    private var entries: [Entry] = []

    var nextDeadline: Instant? { entries.lazy.map(\.next).min() }

    /// Calls `target` from `first` on. Whoever is called already is called by the new rule.
    mutating func schedule(_ target: Target, first: Instant, interval: Duration, maxInterval: Duration) {
        cancel(target)
        entries.append(Entry(target: target, next: first, interval: interval, maxInterval: maxInterval))
    }

    /// Calls everybody again as from the beginning, who is called at all.
    mutating func resetBackoff(at now: Instant, interval: Duration, using random: inout SeededGenerator) {
        for index in entries.indices {
            let offset = Int64.random(in: 0...(interval / 2).wholeNanoseconds, using: &random)
            entries[index].next = min(entries[index].next, now.advanced(by: .nanoseconds(offset)))
            entries[index].interval = min(interval, entries[index].maxInterval)
        }
    }

    mutating func cancel(_ target: Target) { entries.removeAll { $0.target == target } }

    /// Those whose time has come; each is due again after its pause, give or take a quarter, so that nodes that
    /// started together do not go on calling together.
    mutating func takeDue(at now: Instant, using random: inout SeededGenerator) -> [Target] {
        var due: [Target] = []
        for index in entries.indices where entries[index].next <= now {
            let interval = entries[index].interval
            let thousandths = Int.random(in: 750...1250, using: &random)
            entries[index].next = now.advanced(by: interval * thousandths / 1000)
            entries[index].interval = min(interval * 2, entries[index].maxInterval)
            due.append(entries[index].target)
        }
        return due
    }
}
