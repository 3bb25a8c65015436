internal import Wire

/// Samples of the web server's counters over the last day, in less than 200 KB. An idle node keeps none.
///
/// The counters are the numbers of requests, errors and client errors, followed by the latency histogram's buckets.
struct TrafficHistory: Sendable {
    /// The samples for one range.
    private struct Samples {
        let range: TrafficRange
        /// Oldest first. A sample that equals the one before it isn't kept.
        var entries: [(at: Instant, counters: [UInt64])] = []
        var nextSampleAt = Instant(nanoseconds: .min)

        /// Six samples per step keep the steps of all nodes aligned to within a twelfth.
        var interval: Duration { .seconds(range.stepSeconds / 6) }

        mutating func record(_ counters: [UInt64], at now: Instant) {
            guard nextSampleAt <= now else { return }
            // A fixed schedule keeps all steps equally long.
            let next = nextSampleAt.advanced(by: interval)
            nextSampleAt = next > now ? next : now.advanced(by: interval)
            if counters.trimmed != entries.last?.counters ?? [] { entries.append((now, counters.trimmed)) }
            // The last sample before the range is the start value of the oldest step.
            let start = now.advanced(by: .seconds(-range.stepSeconds * range.stepCount))
            while entries.count > 1, entries[1].at <= start { entries.removeFirst() }
        }

        /// The counters at the sampling time that is closest to `instant`.
        func counters(at instant: Instant) -> [UInt64] {
            let latest = instant.advanced(by: interval / 2)
            return entries.last { $0.at <= latest }?.counters ?? []
        }
    }

    private let startedAt: Instant
    private var hour = Samples(range: .hour)
    private var day = Samples(range: .day)

    /// Creates the history of counters that are zero now.
    init(at now: Instant) { startedAt = now }

    /// When to call `record` next.
    var nextSampleAt: Instant { min(hour.nextSampleAt, day.nextSampleAt) }

    /// The number of samples in memory.
    var sampleCount: Int { hour.entries.count + day.entries.count }

    /// Takes the samples that are due.
    mutating func record(_ counters: [UInt64], at now: Instant) {
        hour.record(counters, at: now)
        day.record(counters, at: now)
    }

    /// Returns the counts of each step, counted back from now, when the counters are `current`.
    func series(_ range: TrafficRange, current: [UInt64], at now: Instant) -> TrafficSeries {
        let samples = range == .hour ? hour : day
        var end = current
        let steps = (1...range.stepCount).map { step in
            let start = samples.counters(at: now.advanced(by: .seconds(-step * range.stepSeconds)))
            defer { end = start }
            return end.indices.map { end[$0] - min(end[$0], start[orZero: $0]) }.trimmed
        }
        return TrafficSeries(steps: steps, coveredSeconds: Int(startedAt.elapsedSeconds(to: now)))
    }
}

extension [UInt64] {
    /// The counts without trailing zeros.
    fileprivate var trimmed: [UInt64] { Array(self[..<(lastIndex { $0 != 0 }.map { $0 + 1 } ?? 0)]) }

    subscript(orZero index: Int) -> UInt64 { index < count ? self[index] : 0 }
}
