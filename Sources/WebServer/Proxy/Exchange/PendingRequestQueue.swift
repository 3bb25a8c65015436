internal import NIOCore
internal import Synchronization

/// Requests that wait until a copy of their app has room for them: first come, first served.
final class PendingRequestQueue: Sendable {
    /// A place in the line.
    final class Ticket: Sendable {
        let arrival: NIODeadline
        /// Has the request try again, on its own event loop.
        fileprivate let wake: @Sendable () -> Void

        init(arrival: NIODeadline, wake: @escaping @Sendable () -> Void) { (self.arrival, self.wake) = (arrival, wake) }
    }

    private static let maxLength = 4096

    private let tickets = Mutex(CircularBuffer<Ticket>())
    /// How many there are, for those who should not wait for the lock.
    private let length = Atomic<Int>(0)

    var isEmpty: Bool { length.load(ordering: .acquiring) == 0 }
    var count: Int { length.load(ordering: .relaxed) }

    /// Whoever was there before goes before those that came later. False if too many wait already.
    func enqueue(_ ticket: Ticket) -> Bool {
        defer { atomicMemoryFence(ordering: .sequentiallyConsistent) }
        return tickets.withLock { tickets in
            guard tickets.count < Self.maxLength else { return false }
            let position = tickets.lastIndex { $0.arrival <= ticket.arrival }.map { tickets.index(after: $0) }
            tickets.insert(ticket, at: position ?? tickets.startIndex)
            length.store(tickets.count, ordering: .releasing)
            return true
        }
    }

    /// Waits no more.
    func remove(_ ticket: Ticket) {
        tickets.withLock { tickets in
            tickets.removeAll { $0 === ticket }
            length.store(tickets.count, ordering: .releasing)
        }
    }

    /// A copy has room for one more.
    func wakeNext() {
        guard !isEmpty else { return }
        let next = tickets.withLock { tickets in
            let next = tickets.popFirst()
            length.store(tickets.count, ordering: .releasing)
            return next
        }
        next?.wake()
    }

    /// How it stands with the copies has changed: each request looks again.
    func wakeAll() {
        guard !isEmpty else { return }
        let all = tickets.withLock { tickets in
            defer { tickets.removeAll() }
            length.store(0, ordering: .releasing)
            return Array(tickets)
        }
        for ticket in all { ticket.wake() }
    }
}
