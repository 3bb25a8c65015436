import Wire

/// Schedules hellos, the messages with which a node announces itself to undiscovered and lost peers.
///
/// Each target is retried indefinitely, with exponential backoff.
struct HelloSchedule: Sendable {
    enum Target: Hashable, Sendable {
        /// A broadcast on every interface.
        case broadcast
        /// A configured seed address.
        case address(SocketAddress)
        /// A former member.
        case peer(NodeID)
    }

    private struct Entry: Sendable {
        let target: Target
        var dueAt: Instant
        var backoff: Backoff
    }

    private var entries: [Entry] = []

    var nextDeadline: Instant? { entries.lazy.map(\.dueAt).min() }

    /// Schedules hellos to `target`, starting at `first`. Replaces any existing schedule for that target.
    mutating func schedule(_ target: Target, first: Instant, interval: Duration, maxInterval: Duration) {
        cancel(target)
        entries.append(Entry(target: target, dueAt: first, backoff: Backoff(from: interval, to: maxInterval)))
    }

    /// Resets the backoff of all targets to `interval`, and makes each due within half of that.
    mutating func resetBackoff(at now: Instant, interval: Duration, using random: inout SeededGenerator) {
        for index in entries.indices {
            let offset = Int64.random(in: 0...(interval / 2).wholeNanoseconds, using: &random)
            entries[index].dueAt = min(entries[index].dueAt, now.advanced(by: .nanoseconds(offset)))
            entries[index].backoff = Backoff(from: interval, to: entries[index].backoff.limit)
        }
    }

    mutating func cancel(_ target: Target) { entries.removeAll { $0.target == target } }

    /// Returns the targets that are due and reschedules them. A jitter of ±25 % keeps nodes that started together from
    /// sending in lockstep.
    mutating func takeDue(at now: Instant, using random: inout SeededGenerator) -> [Target] {
        var due: [Target] = []
        for index in entries.indices where entries[index].dueAt <= now {
            let interval = entries[index].backoff.next()
            let thousandths = Int.random(in: 750...1250, using: &random)
            entries[index].dueAt = now.advanced(by: interval * thousandths / 1000)
            due.append(entries[index].target)
        }
        return due
    }
}
