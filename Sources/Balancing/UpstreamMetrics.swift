/// What copies of an app have done for visitors in some time.
public struct UpstreamMetrics: Hashable, Sendable {
    /// What is counted. Nodes send the counts in this order, so new ones go at the end.
    public enum Counter: Int, CaseIterable, Sendable {
        /// Requests that were given to them.
        case requests
        /// Those that got no answer, or only a part of one.
        case failures
        /// Failed requests that were given to another copy: their visitors notice nothing.
        case retries
        /// Requests whose visitor left before the answer's end.
        case abandoned
        /// Answers by the first digit of their status.
        case upgrades, successes, redirects, clientErrors, serverErrors
        /// Bytes that visitors have sent and got, without the heads.
        case bytesReceived, bytesSent
        /// Connections that were made to them, and attempts that failed.
        case connections, failedConnections
        /// Requests that had to wait in line.
        case queued
        /// Requests that no copy could take, and those that lacked a password.
        case rejected, unauthorized
        /// Answers that came to their end.
        case completed
        /// Health checks, and those that failed.
        case checks, failedChecks
        /// Sums of microseconds: to connect, in line, until answers began, until they ended, for checks.
        case connectTime, queueTime, timeToFirstByte, totalTime, checkTime
        /// How often they went down, and for how many microseconds.
        case outages, downTime

        /// Where an answer with this status counts.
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
    /// How long it took until their answers began.
    public var latencies = UpstreamLatencyHistogram()

    /// Nothing done.
    public init() {}

    /// One of the counts.
    public subscript(count: Counter) -> UInt64 {
        get { counts[count.rawValue] }
        set { counts[count.rawValue] = newValue }
    }

    /// All that either has done.
    public static func + (one: UpstreamMetrics, other: UpstreamMetrics) -> UpstreamMetrics {
        one.combined(with: other, &+)
    }

    /// What has been done since `earlier`; nothing where the count has begun anew.
    public static func - (now: UpstreamMetrics, earlier: UpstreamMetrics) -> UpstreamMetrics {
        now.combined(with: earlier) { $0 - min($0, $1) }
    }

    private func combined(with other: UpstreamMetrics, _ operation: (UInt64, UInt64) -> UInt64) -> UpstreamMetrics {
        var result = UpstreamMetrics()
        result.counts = zip(counts, other.counts).map(operation)
        result.latencies.counts = zip(latencies.counts, other.latencies.counts).map(operation)
        return result
    }
}

/// How many answers began within which time.
public struct UpstreamLatencyHistogram: Hashable, Sendable {
    /// The longest time of each group in microseconds. What took longer is in one more.
    public static let upperBounds: [UInt64] = [
        500, 1000, 2500, 5000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000,
        10_000_000,
    ]

    /// How many there are in each group.
    public var counts = [UInt64](repeating: 0, count: upperBounds.count + 1)

    /// No answer yet.
    public init() {}

    /// The group that a time belongs to.
    public static func bucketIndex(microseconds: UInt64) -> Int {
        upperBounds.firstIndex { microseconds <= $0 } ?? upperBounds.count
    }

    /// How many there are in all.
    public var total: UInt64 { counts.reduce(0, &+) }

    /// Within which time this share of the answers has begun, in microseconds: 0.5 is the median. Nil if there is none.
    ///
    /// Within a group, they are taken to be spread evenly. Of those that took longest, it is only known that they did.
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
