internal import Balancing
internal import NIOCore
internal import Synchronization

/// Counts what a copy of an app does. Every event loop writes here, and anybody may read.
final class UpstreamMeter: Sendable {
    /// A number that any thread may count up.
    private struct AtomicCounter: ~Copyable, Sendable {
        private let value = Atomic<UInt64>(0)

        func add(_ count: Int = 1) { value.add(UInt64(clamping: count), ordering: .relaxed) }
        func read() -> UInt64 { value.load(ordering: .relaxed) }
    }

    private let activeRequests = Atomic<Int>(0)
    /// Until when a copy that has just failed is left alone if there is another one, in nanoseconds of the monotonic clock.
    private let cooldownEnd = Atomic<UInt64>(0)
    private let lastProblem = Mutex<UpstreamProblem?>(nil)
    private let peak = Atomic<Int>(0)
    /// With room for each of `UpstreamMetrics.Count`.
    private let counts = InlineArray<32, AtomicCounter> { _ in AtomicCounter() }
    private let latencyBuckets = InlineArray<15, AtomicCounter> { _ in AtomicCounter() }

    /// How many requests the copy is answering for this node's visitors.
    var inFlight: Int { activeRequests.load(ordering: .relaxed) }

    /// Counts a request that the copy is given; false, and nothing counted, if it has as many already as it may have.
    @discardableResult
    func beginRequest(_ counter: UpstreamMetrics.Counter = .requests, atMost limit: Int = .max) -> Bool {
        let count = activeRequests.add(1, ordering: .relaxed).newValue
        guard count <= limit else {
            activeRequests.subtract(1, ordering: .relaxed)
            return false
        }
        if count > peak.load(ordering: .relaxed) { peak.max(count, ordering: .relaxed) }
        add(counter)
        return true
    }

    /// A request has come to its end, of which `begin` was told.
    func endRequest() { activeRequests.subtract(1, ordering: .relaxed) }

    func add(_ counter: UpstreamMetrics.Counter, _ count: Int = 1) { counts[counter.rawValue].add(count) }
    func add(_ counter: UpstreamMetrics.Counter, _ time: TimeAmount) { add(counter, Int(time.nanoseconds / 1000)) }

    subscript(kind: UpstreamMetrics.Counter) -> UInt64 { counts[kind.rawValue].read() }

    /// An answer has begun.
    func recordResponse(_ status: UInt16, after time: TimeAmount) {
        add(UpstreamMetrics.Counter(status: status))
        add(.timeToFirstByte, time)
        latencyBuckets[UpstreamLatencyHistogram.bucketIndex(microseconds: UInt64(max(0, time.nanoseconds / 1000)))]
            .add()
    }

    /// For the statistics. The next peak begins here.
    func takeReading(as key: UpstreamKey, isDown: Bool) -> AppStatistics.Reading {
        .init(key, metrics, inFlight: inFlight, peak: peak.exchange(0, ordering: .relaxed), isDown: isDown)
    }

    /// It has failed, and nobody looks at it but its visitors.
    func startCooldown(for time: TimeAmount, because problem: UpstreamProblem?) {
        lastProblem.withLock { $0 = problem }
        cooldownEnd.store((NIODeadline.now() + time).uptimeNanoseconds, ordering: .relaxed)
    }

    /// Why it rests; nil if it doesn't.
    var problem: UpstreamProblem? { isCoolingDown ? lastProblem.withLock { $0 } ?? .connectionBroken : nil }

    var isCoolingDown: Bool { cooldownEnd.load(ordering: .relaxed) > NIODeadline.now().uptimeNanoseconds }

    /// All that was counted up to now.
    var metrics: UpstreamMetrics {
        var metrics = UpstreamMetrics()
        for kind in UpstreamMetrics.Counter.allCases { metrics[kind] = self[kind] }
        for index in metrics.latencies.counts.indices { metrics.latencies.counts[index] = latencyBuckets[index].read() }
        return metrics
    }
}
