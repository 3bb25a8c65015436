internal import Balancing
internal import NIOCore
internal import Synchronization

/// The live counters and the failure cooldown of an upstream. Any thread may update or read them.
final class UpstreamMeter: Sendable {
    private struct AtomicCounter: ~Copyable, Sendable {
        private let value = Atomic<UInt64>(0)

        func add(_ count: Int = 1) { value.add(UInt64(clamping: count), ordering: .relaxed) }
        func read() -> UInt64 { value.load(ordering: .relaxed) }
    }

    private let activeRequests = Atomic<Int>(0)
    /// The end of the cooldown after a failure, in monotonic nanoseconds. Until then, other upstreams are preferred.
    private let cooldownEnd = Atomic<UInt64>(0)
    private let lastProblem = Mutex<UpstreamProblem?>(nil)
    /// The highest in-flight count since the last reading.
    private let peak = Atomic<Int>(0)
    /// One slot for each `UpstreamMetrics.Counter`, with some to spare.
    private let counts = InlineArray<32, AtomicCounter> { _ in AtomicCounter() }
    private let latencyBuckets = InlineArray<15, AtomicCounter> { _ in AtomicCounter() }

    /// The number of this node's requests that the upstream is handling.
    var inFlight: Int { activeRequests.load(ordering: .relaxed) }

    /// Counts a new in-flight request. Returns false, and counts nothing, if that would exceed `limit`.
    @discardableResult
    func beginRequest(_ counter: UpstreamMetrics.Counter? = .requests, atMost limit: Int = .max) -> Bool {
        let count = activeRequests.add(1, ordering: .relaxed).newValue
        guard count <= limit else {
            activeRequests.subtract(1, ordering: .relaxed)
            return false
        }
        if count > peak.load(ordering: .relaxed) { peak.max(count, ordering: .relaxed) }
        if let counter { add(counter) }
        return true
    }

    /// Balances a successful `beginRequest`.
    func endRequest() { activeRequests.subtract(1, ordering: .relaxed) }

    func add(_ counter: UpstreamMetrics.Counter, _ count: Int = 1) { counts[counter.rawValue].add(count) }
    /// Adds a duration, in microseconds.
    func add(_ counter: UpstreamMetrics.Counter, _ time: TimeAmount) { add(counter, Int(time.nanoseconds / 1000)) }

    subscript(kind: UpstreamMetrics.Counter) -> UInt64 { counts[kind.rawValue].read() }

    /// Records the status and the time to first byte of a response.
    func recordResponse(_ status: UInt16, after time: TimeAmount) {
        add(UpstreamMetrics.Counter(status: status))
        add(.timeToFirstByte, time)
        latencyBuckets[UpstreamLatencyHistogram.bucketIndex(microseconds: UInt64(max(0, time.nanoseconds / 1000)))]
            .add()
    }

    /// Takes a reading for the statistics and resets the peak.
    func takeReading(as key: UpstreamKey, isDown: Bool) -> AppStatistics.Reading {
        .init(key, metrics, inFlight: inFlight, peak: peak.exchange(0, ordering: .relaxed), isDown: isDown)
    }

    /// Starts the cooldown after a failure, for upstreams that have no active health check.
    func startCooldown(for time: TimeAmount, because problem: UpstreamProblem?) {
        lastProblem.withLock { $0 = problem }
        cooldownEnd.store((NIODeadline.now() + time).uptimeNanoseconds, ordering: .relaxed)
    }

    /// The cause of the current cooldown; nil if there is no cooldown.
    var problem: UpstreamProblem? { isCoolingDown ? lastProblem.withLock { $0 } ?? .connectionBroken : nil }

    var isCoolingDown: Bool { cooldownEnd.load(ordering: .relaxed) > NIODeadline.now().uptimeNanoseconds }

    /// A snapshot of all counters.
    var metrics: UpstreamMetrics {
        var metrics = UpstreamMetrics()
        for kind in UpstreamMetrics.Counter.allCases { metrics[kind] = self[kind] }
        for index in metrics.latencies.counts.indices { metrics.latencies.counts[index] = latencyBuckets[index].read() }
        return metrics
    }
}
