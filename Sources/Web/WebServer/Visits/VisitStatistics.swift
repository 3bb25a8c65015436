internal import NIOCore
internal import Synchronization

/// Thread-safe visit statistics for the last 24 hours. They are never written to disk.
public final class VisitStatistics: Sendable {
    private let history = Mutex(VisitHistory())
    private let currentSalt = Atomic(UInt64.random(in: .min ... .max))

    /// Creates empty statistics.
    public init() {}

    /// The salt for hashing visitor addresses. If nodes share it, a visitor who reaches several of them counts once.
    public var salt: UInt64 {
        get { currentSalt.load(ordering: .relaxed) }
        set { currentSalt.store(newValue, ordering: .relaxed) }
    }

    /// A summary of the last 24 hours, including the current one.
    public var summary: VisitSummary {
        // Summarize a copy outside the lock, for which event loops may be waiting.
        let snapshot = history.withLock { $0 }
        return snapshot.summary(until: Self.currentHour)
    }

    /// Adds a batch of visits. Unless `waitsForLock` is set, returns false if another thread holds the lock.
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

/// Batches one event loop's visits for ``VisitStatistics``, to keep lock contention low.
struct VisitBuffer {
    private let statistics: VisitStatistics?
    private var visits: [Visit] = []

    /// A nil `statistics` disables counting.
    init(for statistics: VisitStatistics?) { self.statistics = statistics }

    /// Nil if counting is disabled.
    var salt: UInt64? { statistics?.salt }

    mutating func add(_ visit: Visit) {
        visits.append(visit)
        if visits.count.isMultiple(of: 64) { flush() }
    }

    /// Passes the batch to the statistics. A small batch is kept for later if their lock is busy.
    mutating func flush() {
        guard let statistics, !visits.isEmpty else { return }
        if statistics.add(visits, waitsForLock: visits.count >= 512) { visits.removeAll(keepingCapacity: true) }
    }
}
