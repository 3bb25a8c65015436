internal import NIOCore
internal import Synchronization

/// What visitors did in the last day, for any thread. Nothing of it is ever written to a disk.
public final class VisitStatistics: Sendable {
    private let history = Mutex(VisitHistory())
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
    public var summary: VisitSummary {
        // Summed up outside of the lock, for which event loops may be waiting.
        let snapshot = history.withLock { $0 }
        return snapshot.summary(until: Self.currentHour)
    }

    /// Takes visits in. False if another thread is at it, and there is no hurry.
    func add(_ visits: [Visit], waitsForLock: Bool) -> Bool {
        let hour = Self.currentHour
        if waitsForLock {
            history.withLock { $0.add(visits, hour: hour) }
            return true
        }
        return history.withLockIfAvailable { $0.add(visits, hour: hour) } != nil
    }

    private static var currentHour: Int { Int(NIODeadline.now().uptimeNanoseconds / 3_600_000_000_000) }
}

/// The visits of one event loop on their way into the book: some at a time, so that loops hardly ever meet there.
struct VisitBuffer {
    private let statistics: VisitStatistics?
    private var visits: [Visit] = []

    /// Nil: nobody wants to know.
    init(for statistics: VisitStatistics?) { self.statistics = statistics }

    /// Nil if nobody wants to know.
    var salt: UInt64? { statistics?.salt }

    mutating func add(_ visit: Visit) {
        visits.append(visit)
        if visits.count.isMultiple(of: 64) { flush() }
    }

    mutating func flush() {
        guard let statistics, !visits.isEmpty else { return }
        if statistics.add(visits, waitsForLock: visits.count >= 512) { visits.removeAll(keepingCapacity: true) }
    }
}
