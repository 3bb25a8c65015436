internal import NIOCore
internal import Synchronization

/// What visitors did in the last day, for any thread. Nothing of it is ever written to a disk.
public final class VisitBook: Sendable {
    private let log = Mutex(VisitLog())
    private let currentSalt = Atomic(UInt64.random(in: .min ... .max))

    /// An empty one.
    public init() {}

    /// What visitors' hashes follow from, beside their addresses. Where nodes have the same, one who comes to several of them counts
    /// once.
    public var salt: UInt64 {
        get { currentSalt.load(ordering: .relaxed) }
        set { currentSalt.store(newValue, ordering: .relaxed) }
    }

    /// The last day, of which the hour under way is the last.
    public var day: VisitDay {
        // Summed up outside of the lock, for which event loops may be waiting.
        let log = log.withLock { $0 }
        return log.day(until: Self.hour)
    }

    /// Takes visits in. False if another thread is at it, and there is no hurry.
    func add(_ visits: [Visit], isUrgent: Bool) -> Bool {
        let hour = Self.hour
        if isUrgent {
            log.withLock { $0.add(visits, hour: hour) }
            return true
        }
        return log.withLockIfAvailable { $0.add(visits, hour: hour) } != nil
    }

    private static var hour: Int { Int(NIODeadline.now().uptimeNanoseconds / 3_600_000_000_000) }
}

/// The visits of one event loop on their way into the book: some at a time, so that loops hardly ever meet there.
struct WaitingVisits {
    private let book: VisitBook?
    private var visits: [Visit] = []

    /// Nil: nobody wants to know.
    init(for book: VisitBook?) { self.book = book }

    /// Nil if nobody wants to know.
    var salt: UInt64? { book?.salt }

    mutating func add(_ visit: Visit) {
        visits.append(visit)
        if visits.count.isMultiple(of: 64) { handOver() }
    }

    mutating func handOver() {
        guard let book, !visits.isEmpty else { return }
        if book.add(visits, isUrgent: visits.count >= 512) { visits.removeAll(keepingCapacity: true) }
    }
}
