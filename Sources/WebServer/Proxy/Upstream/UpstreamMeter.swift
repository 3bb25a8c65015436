internal import Balancing
internal import NIOCore
internal import Synchronization

/// Counts what a copy of an app does. Every event loop writes here, and anybody may read.
final class CopyMeter: Sendable {
    /// A number that any thread may count up.
    private struct Count: ~Copyable, Sendable {
        private let number = Atomic<UInt64>(0)

        func add(_ count: Int = 1) { number.add(UInt64(clamping: count), ordering: .relaxed) }
        func read() -> UInt64 { number.load(ordering: .relaxed) }
    }

    private let open = Atomic<Int>(0)
    /// Until when a copy that has just failed is left alone if there is another one, in nanoseconds of the monotonic clock.
    private let restsUntil = Atomic<UInt64>(0)
    private let lastProblem = Mutex<CopyProblem?>(nil)
    private let peak = Atomic<Int>(0)
    /// With room for each of `CopyNumbers.Count`.
    private let counts = InlineArray<32, Count> { _ in Count() }
    private let groups = InlineArray<15, Count> { _ in Count() }

    /// How many requests the copy is answering for this node's visitors.
    var underWay: Int { open.load(ordering: .relaxed) }

    /// Counts a request that the copy is given; false, and nothing counted, if it has as many already as it may have.
    @discardableResult
    func begin(_ kind: CopyNumbers.Count = .requests, atMost limit: Int = .max) -> Bool {
        let count = open.add(1, ordering: .relaxed).newValue
        guard count <= limit else {
            open.subtract(1, ordering: .relaxed)
            return false
        }
        if count > peak.load(ordering: .relaxed) { peak.max(count, ordering: .relaxed) }
        add(kind)
        return true
    }

    /// A request has come to its end, of which `begin` was told.
    func end() { open.subtract(1, ordering: .relaxed) }

    func add(_ kind: CopyNumbers.Count, _ count: Int = 1) { counts[kind.rawValue].add(count) }
    func add(_ kind: CopyNumbers.Count, _ time: TimeAmount) { add(kind, Int(time.nanoseconds / 1000)) }

    subscript(kind: CopyNumbers.Count) -> UInt64 { counts[kind.rawValue].read() }

    /// An answer has begun.
    func count(_ status: UInt16, after time: TimeAmount) {
        add(CopyNumbers.Count(status: status))
        add(.answerTime, time)
        groups[Latencies.group(microseconds: UInt64(max(0, time.nanoseconds / 1000)))].add()
    }

    /// For the statistics. The next peak begins here.
    func read(as key: CopyKey, isDown: Bool) -> AppStatistics.Reading {
        .init(key, numbers, underWay: underWay, peak: peak.exchange(0, ordering: .relaxed), isDown: isDown)
    }

    /// It has failed, and nobody looks at it but its visitors.
    func rest(for time: TimeAmount, because problem: CopyProblem?) {
        lastProblem.withLock { $0 = problem }
        restsUntil.store((NIODeadline.now() + time).uptimeNanoseconds, ordering: .relaxed)
    }

    /// Why it rests; nil if it doesn't.
    var problem: CopyProblem? { isResting ? lastProblem.withLock { $0 } ?? .broken : nil }

    var isResting: Bool { restsUntil.load(ordering: .relaxed) > NIODeadline.now().uptimeNanoseconds }

    /// All that was counted up to now.
    var numbers: CopyNumbers {
        var numbers = CopyNumbers()
        for kind in CopyNumbers.Count.allCases { numbers[kind] = self[kind] }
        for index in numbers.latencies.counts.indices { numbers.latencies.counts[index] = groups[index].read() }
        return numbers
    }
}
