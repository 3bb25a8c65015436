/// Adds up the series of several nodes, and estimates percentiles from the sum of their histograms.
struct TrafficTotals: Sendable {
    /// The index of the histogram's first bucket among the counters.
    private static let firstBucket = 3
    /// Limits a peer's counts, so that no sum overflows.
    private static let maxCount: UInt64 = 1 << 40

    private let range: TrafficRange
    private let bounds: [Double]
    /// The counters of each step, newest first.
    private var steps: [[UInt64]]
    private var coveredSeconds = 0

    /// Creates totals of zero.
    /// - Parameter bounds: The upper bounds of the buckets in milliseconds. One more bucket has all slower responses.
    init(_ range: TrafficRange, latencyBounds bounds: [Double]) {
        (self.range, self.bounds) = (range, bounds)
        steps = Array(
            repeating: Array(repeating: 0, count: Self.firstBucket + bounds.count + 1), count: range.stepCount)
    }

    /// Adds a node's series. Steps and counters beyond the expected ones are ignored.
    mutating func add(_ series: TrafficSeries) {
        for (step, counts) in zip(steps.indices, series.steps) {
            for (index, count) in zip(steps[step].indices, counts) { steps[step][index] += min(count, Self.maxCount) }
        }
        coveredSeconds = max(coveredSeconds, min(series.coveredSeconds, range.stepSeconds * range.stepCount))
    }

    /// Returns the report.
    func report(missingNodes: [String]) -> TrafficReport {
        let total = steps.dropFirst().reduce(steps[0]) { sum, step in zip(sum, step).map { $0 + $1 } }
        return TrafficReport(
            range: range, points: steps.indices.reversed().map { point(steps[$0], age: $0 * range.stepSeconds) },
            total: point(total, age: 0), coveredSeconds: coveredSeconds, missingNodes: missingNodes)
    }

    private func point(_ counts: [UInt64], age: Int) -> TrafficReport.Point {
        var point = TrafficReport.Point(
            ageSeconds: age, requests: counts[0], errors: counts[1], clientErrors: counts[2])
        let buckets = Array(counts[Self.firstBucket...])
        point.p50Milliseconds = percentile(0.5, of: buckets)
        point.p95Milliseconds = percentile(0.95, of: buckets)
        point.p99Milliseconds = percentile(0.99, of: buckets)
        return point
    }

    /// Interpolates within the bucket, as Prometheus' `histogram_quantile` does. Rounds to microseconds.
    private func percentile(_ fraction: Double, of buckets: [UInt64]) -> Double? {
        var rank = fraction * Double(buckets.reduce(0, +))
        guard rank > 0 else { return nil }
        for (index, upper) in bounds.enumerated() {
            let (count, lower) = (Double(buckets[index]), index == 0 ? 0 : bounds[index - 1])
            if rank <= count { return ((lower + (upper - lower) * rank / count) * 1000).rounded() / 1000 }
            rank -= count
        }
        return bounds.last
    }
}
