internal import NIOCore
internal import Synchronization

/// A counter that one thread increments and any thread reads. On a Pi, this is cheaper than an atomic addition.
struct SingleWriterCounter: ~Copyable, Sendable {
    private let value = Atomic<UInt64>(0)

    /// Must always be called from the same thread.
    func add(_ count: UInt64 = 1) {
        value.store(value.load(ordering: .relaxed) &+ count, ordering: .relaxed)
    }

    /// The current value. This is a method because Swift 6.2 can't read a property of a noncopyable array element.
    func read() -> UInt64 { value.load(ordering: .relaxed) }
}

/// A histogram of the time from a request's arrival to the start of its response.
///
/// Transfer time is excluded, because it depends on the client's connection and not on this node.
final class LatencyHistogram: Sendable {
    /// The buckets' upper bounds. A cached page takes tens of microseconds; a read from a slow SD card, many
    /// milliseconds.
    private static let bounds: [(nanoseconds: Int64, label: StaticString)] = [
        (100_000, "0.0001"), (300_000, "0.0003"), (1_000_000, "0.001"), (3_000_000, "0.003"), (10_000_000, "0.01"),
        (30_000_000, "0.03"), (100_000_000, "0.1"), (300_000_000, "0.3"), (1_000_000_000, "1"), (3_000_000_000, "3"),
        (10_000_000_000, "10"),
    ]

    /// One bucket per bound, plus the overflow bucket.
    private let buckets = InlineArray<12, SingleWriterCounter> { _ in SingleWriterCounter() }
    private let totalNanoseconds = SingleWriterCounter()

    /// Records one latency. Call only on the event loop that owns this histogram.
    func record(_ time: TimeAmount) {
        totalNanoseconds.add(UInt64(max(0, time.nanoseconds)))
        buckets[Self.bounds.firstIndex { time.nanoseconds <= $0.nanoseconds } ?? Self.bounds.count].add()
    }

    static var boundsInMilliseconds: [Double] { bounds.map { Double($0.nanoseconds) / 1e6 } }

    /// Returns each bucket's sum over all event loops.
    static func bucketCounts(_ loops: [LatencyHistogram]) -> [UInt64] {
        (0...bounds.count).map { index in loops.reduce(0) { $0 + $1.buckets[index].read() } }
    }

    /// The sum of all event loops' histograms in the Prometheus text format.
    static func prometheusText(_ loops: [LatencyHistogram]) -> String {
        let name = "bramble_http_response_latency_seconds"
        var text = "# HELP \(name) Time from a request to the beginning of its answer, without uploads.\n"
        text += "# TYPE \(name) histogram\n"
        var count: UInt64 = 0
        for (index, bucket) in bucketCounts(loops).enumerated() {
            count += bucket
            let bound = index < bounds.count ? "\(bounds[index].label)" : "+Inf"
            text += "\(name)_bucket{le=\"\(bound)\"} \(count)\n"
        }
        let sum = loops.reduce(0) { $0 + Double($1.totalNanoseconds.read()) } / 1e9
        return text + "\(name)_sum \(sum)\n\(name)_count \(count)\n"
    }
}
