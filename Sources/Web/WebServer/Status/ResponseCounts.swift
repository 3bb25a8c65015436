/// The responses to visitors since the server started. The node's own checks aren't counted.
public struct ResponseCounts: Hashable, Sendable {
    /// The upper bounds of the buckets in `latencies`. Nodes add up each other's buckets, so they must not change.
    public static var latencyBoundsInMilliseconds: [Double] { LatencyHistogram.boundsInMilliseconds }

    /// The number of responses.
    public let total: UInt64
    /// The number of those with a status from 400 to 499.
    public let clientErrors: UInt64
    /// The number of those with a status of 500 or more.
    public let serverErrors: UInt64
    /// The number of responses in each bucket of the latency histogram. The last bucket has no upper bound.
    public let latencies: [UInt64]

    /// Adds up the event loops' counters without disturbing them.
    init(_ loops: [EventLoopCounters]) {
        func count(_ codes: Range<Int>) -> UInt64 { loops.reduce(0) { $0 + $1.statuses.count(of: codes) } }
        (clientErrors, serverErrors) = (count(400..<500), count(500..<600))
        total = count(100..<400) + clientErrors + serverErrors
        latencies = LatencyHistogram.bucketCounts(loops.map(\.latencies))
    }
}
