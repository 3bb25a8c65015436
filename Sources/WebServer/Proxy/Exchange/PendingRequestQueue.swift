internal import NIOCore
internal import Synchronization

/// Requests that wait until a copy of their app has room for them: first come, first served.
final class WaitingLine: Sendable {
    /// A place in the line.
    final class Ticket: Sendable {
        let since: NIODeadline
        /// Has the request try again, on its own event loop.
        fileprivate let callUp: @Sendable () -> Void

        init(since: NIODeadline, callUp: @escaping @Sendable () -> Void) { (self.since, self.callUp) = (since, callUp) }
    }

    private static let most = 4096

    private let tickets = Mutex(CircularBuffer<Ticket>())
    /// How many there are, for those who should not wait for the lock.
    private let length = Atomic<Int>(0)

    var isEmpty: Bool { length.load(ordering: .acquiring) == 0 }
    var count: Int { length.load(ordering: .relaxed) }

    /// Whoever was there before goes before those that came later. False if too many wait already.
    func join(_ ticket: Ticket) -> Bool {
        defer { atomicMemoryFence(ordering: .sequentiallyConsistent) }
        return tickets.withLock { tickets in
            guard tickets.count < Self.most else { return false }
            let place = tickets.lastIndex { $0.since <= ticket.since }.map { tickets.index(after: $0) }
            tickets.insert(ticket, at: place ?? tickets.startIndex)
            length.store(tickets.count, ordering: .releasing)
            return true
        }
    }

    /// Waits no more.
    func leave(_ ticket: Ticket) {
        tickets.withLock { tickets in
            tickets.removeAll { $0 === ticket }
            length.store(tickets.count, ordering: .releasing)
        }
    }

    /// A copy has room for one more.
    func callNext() {
        guard !isEmpty else { return }
        let next = tickets.withLock { tickets in
            let next = tickets.popFirst()
            length.store(tickets.count, ordering: .releasing)
            return next
        }
        next?.callUp()
    }

    /// How it stands with the copies has changed: each request looks again.
    func callAll() {
        guard !isEmpty else { return }
        let all = tickets.withLock { tickets in
            defer { tickets.removeAll() }
            length.store(0, ordering: .releasing)
            return Array(tickets)
        }
        for ticket in all { ticket.callUp() }
    }
}
