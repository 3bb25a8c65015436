/// The counters and the latency histogram of one or more upstreams over some period.
public struct UpstreamMetrics: Hashable, Sendable {
    /// The counters. Their order is part of the wire format, so new ones go at the end.
    public enum Counter: Int, CaseIterable, Sendable {
        /// Requests assigned to the upstream.
        case requests
        /// Requests whose response was missing or truncated.
        case failures
        /// Failed requests that were retried on another upstream, unnoticed by the client.
        case retries
        /// Requests whose client disconnected before the response ended.
        case abandoned
        /// Responses by status class, 1xx to 5xx.
        case upgrades, successes, redirects, clientErrors, serverErrors
        /// Body bytes received from clients and sent to clients.
        case bytesReceived, bytesSent
        /// Upstream connections opened, and failed connection attempts.
        case connections, failedConnections
        /// Requests that had to be queued.
        case queued
        /// Requests that no upstream could take, and requests that lacked a valid password.
        case rejected, unauthorized
        /// Responses that were completed.
        case completed
        /// Health checks run, and those that failed.
        case checks, failedChecks
        /// Total microseconds spent connecting, queued, until the response head, until the response's end, and in
        /// health checks.
        case connectTime, queueTime, timeToFirstByte, totalTime, checkTime
        /// The number of outages, and their total duration in microseconds.
        case outages, downTime

        /// The counter for responses with this status.
        public init(status: UInt16) {
            self =
                switch status {
                case ..<200: .upgrades
                case ..<300: .successes
                case ..<400: .redirects
                case ..<500: .clientErrors
                default: .serverErrors
                }
        }
    }

    var counts = [UInt64](repeating: 0, count: Counter.allCases.count)
    /// The distribution of the time to first byte.
    public var latencies = UpstreamLatencyHistogram()

    /// Creates metrics with all counters at zero.
    public init() {}

    /// The value of one counter.
    public subscript(counter: Counter) -> UInt64 {
        get { counts[counter.rawValue] }
        set { counts[counter.rawValue] = newValue }
    }

    /// The sum of two sets of metrics.
    public static func + (left: UpstreamMetrics, right: UpstreamMetrics) -> UpstreamMetrics {
        left.combined(with: right, &+)
    }

    /// The increase since `earlier`; zero for counters that have been reset.
    public static func - (current: UpstreamMetrics, earlier: UpstreamMetrics) -> UpstreamMetrics {
        current.combined(with: earlier) { $0 - min($0, $1) }
    }

    private func combined(with other: UpstreamMetrics, _ operation: (UInt64, UInt64) -> UInt64) -> UpstreamMetrics {
        var result = UpstreamMetrics()
        result.counts = zip(counts, other.counts).map(operation)
        result.latencies.counts = zip(latencies.counts, other.latencies.counts).map(operation)
        return result
    }
}

/// A histogram of response latencies.
public struct UpstreamLatencyHistogram: Hashable, Sendable {
    /// The inclusive upper bound of each bucket, in microseconds. One more bucket holds all longer latencies.
    public static let upperBounds: [UInt64] = [
        500, 1000, 2500, 5000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000,
        10_000_000,
    ]

    /// The number of samples in each bucket.
    public var counts = [UInt64](repeating: 0, count: upperBounds.count + 1)

    /// Creates an empty histogram.
    public init() {}

    /// The index of the bucket for a latency.
    public static func bucketIndex(microseconds: UInt64) -> Int {
        upperBounds.firstIndex { microseconds <= $0 } ?? upperBounds.count
    }

    /// The total number of samples.
    public var total: UInt64 { counts.reduce(0, &+) }

    /// The latency at a quantile (0.5 is the median), in microseconds; nil if there are no samples.
    ///
    /// Values are interpolated linearly within a bucket. The overflow bucket yields the highest bound.
    public func microseconds(atQuantile quantile: Double) -> UInt64? {
        let total = total
        guard total > 0 else { return nil }
        var remaining = quantile * Double(total)
        for (index, bound) in Self.upperBounds.enumerated() {
            let count = Double(counts[index])
            if count > 0, remaining <= count {
                let lower = index > 0 ? Self.upperBounds[index - 1] : 0
                return lower + UInt64(Double(bound - lower) * remaining / count)
            }
            remaining -= count
        }
        return Self.upperBounds.last
    }
}
