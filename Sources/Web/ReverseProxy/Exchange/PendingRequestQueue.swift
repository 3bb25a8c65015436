internal import NIOCore
internal import Synchronization

/// A thread-safe FIFO queue of an app's requests that are waiting for an upstream with capacity.
final class PendingRequestQueue: Sendable {
    /// A queued request.
    final class Ticket: Sendable {
        let arrival: NIODeadline
        /// Makes the request select an upstream again, on its own event loop.
        fileprivate let wake: @Sendable () -> Void

        init(arrival: NIODeadline, wake: @escaping @Sendable () -> Void) { (self.arrival, self.wake) = (arrival, wake) }
    }

    private static let maxLength = 4096

    private let tickets = Mutex(CircularBuffer<Ticket>())
    /// The number of tickets, readable without the lock.
    private let length = Atomic<Int>(0)

    var isEmpty: Bool { length.load(ordering: .acquiring) == 0 }
    var count: Int { length.load(ordering: .relaxed) }

    /// Inserts a ticket in order of request arrival. Returns false if the queue is full.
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

    func remove(_ ticket: Ticket) {
        tickets.withLock { tickets in
            tickets.removeAll { $0 === ticket }
            length.store(tickets.count, ordering: .releasing)
        }
    }

    /// Dequeues and wakes the oldest request.
    func wakeNext() {
        guard !isEmpty else { return }
        let next = tickets.withLock { tickets in
            let next = tickets.popFirst()
            length.store(tickets.count, ordering: .releasing)
            return next
        }
        next?.wake()
    }

    /// Dequeues and wakes all requests, so that each selects an upstream again.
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
