internal import NIOCore
internal import Synchronization

/// A number that one thread counts up and any thread reads. On a Pi, that is cheaper than an atomic addition.
struct SingleWriterCounter: ~Copyable, Sendable {
    private let value = Atomic<UInt64>(0)

    /// To be called by one thread only.
    func add(_ count: UInt64 = 1) {
        value.store(value.load(ordering: .relaxed) &+ count, ordering: .relaxed)
    }

    /// A method: Swift 6.2, which builds the package, can't read a property of an array's element that can't be copied.
    func read() -> UInt64 { value.load(ordering: .relaxed) }
}

/// How long visitors waited from their request to the beginning of its answer: a histogram.
///
/// How long the answer then takes is up to the visitor's line, and would say nothing of this node.
final class LatencyHistogram: Sendable {
    /// The upper bounds of the buckets: a page from memory takes some ten microseconds, one from a tired card many milliseconds.
    private static let bounds: [(nanoseconds: Int64, label: StaticString)] = [
        (100_000, "0.0001"), (300_000, "0.0003"), (1_000_000, "0.001"), (3_000_000, "0.003"), (10_000_000, "0.01"),
        (30_000_000, "0.03"), (100_000_000, "0.1"), (300_000_000, "0.3"), (1_000_000_000, "1"), (3_000_000_000, "3"),
        (10_000_000_000, "10"),
    ]

    /// One for each bound, and one for what took longer.
    private let buckets = InlineArray<12, SingleWriterCounter> { _ in SingleWriterCounter() }
    private let totalNanoseconds = SingleWriterCounter()

    /// An answer has begun after this time. On the one event loop whose counters these are.
    func record(_ time: TimeAmount) {
        totalNanoseconds.add(UInt64(max(0, time.nanoseconds)))
        buckets[Self.bounds.firstIndex { time.nanoseconds <= $0.nanoseconds } ?? Self.bounds.count].add()
    }

    /// What all event loops have counted, for Prometheus.
    static func prometheusText(_ loops: [LatencyHistogram]) -> String {
        let name = "bramble_http_response_latency_seconds"
        var text = "# HELP \(name) Time from a request to the beginning of its answer, without uploads.\n"
        text += "# TYPE \(name) histogram\n"
        var count: UInt64 = 0
        for index in 0...bounds.count {
            count = loops.reduce(count) { $0 + $1.buckets[index].read() }
            let bound = index < bounds.count ? "\(bounds[index].label)" : "+Inf"
            text += "\(name)_bucket{le=\"\(bound)\"} \(count)\n"
        }
        let sum = loops.reduce(0) { $0 + Double($1.totalNanoseconds.read()) } / 1e9
        return text + "\(name)_sum \(sum)\n\(name)_count \(count)\n"
    }
}
