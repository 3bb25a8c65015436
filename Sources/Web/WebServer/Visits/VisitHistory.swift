/// A page view, or a request that got 404.
struct Visit: Sendable {
    var path: String
    /// Whether the response was 404.
    var isNotFound = false
    /// The referring page on another website.
    var referrer: String?
    /// A hash of the visitor's network address.
    var visitorHash: UInt64
    /// Whether the hash is of the visitor's own address rather than a proxy's.
    var isVisitorKnown = true
}

/// The visits of the last 24 hours in hourly buckets, held only in memory. This usually takes a few kilobytes, and
/// about four megabytes at worst.
struct VisitHistory: Sendable {
    private struct HourBucket {
        var (pages, notFoundPaths, referrers) = (
            VisitorLimitedHeavyHitters(), VisitorLimitedHeavyHitters(), VisitorLimitedHeavyHitters()
        )
        var (pageViews, notFoundCount) = (0, 0)
        var visitors = VisitorSketch()
        var hasUnidentifiedVisitors = false

        mutating func add(_ visit: Visit) {
            if visit.isNotFound {
                notFoundCount += 1
                return notFoundPaths.add(visit.path, of: visit.visitorHash)
            }
            pageViews += 1
            pages.add(visit.path, of: visit.visitorHash)
            if let referrer = visit.referrer { referrers.add(referrer, of: visit.visitorHash) }
            if visit.isVisitorKnown { visitors.add(visit.visitorHash) } else { hasUnidentifiedVisitors = true }
        }
    }

    /// The number of hours kept, including the current one.
    private static let retainedHours = 24
    private var hours: [Int: HourBucket] = [:]

    /// Adds visits to the bucket for `hour`, which counts from an arbitrary origin, and drops expired buckets.
    mutating func add(_ visits: [Visit], hour: Int) {
        if hours[hour] == nil { hours = hours.filter { $0.key > hour - Self.retainedHours } }
        for visit in visits { hours[hour, default: HourBucket()].add(visit) }
    }

    /// Summarizes the 24 hours up to and including `hour`.
    func summary(until hour: Int) -> VisitSummary {
        let hours = hours.filter { $0.key > hour - Self.retainedHours }.values
        var (summary, visitors) = (VisitSummary(), VisitorSketch())
        for hour in hours {
            summary.pageViews += hour.pageViews
            summary.notFoundCount += hour.notFoundCount
            summary.hasUnidentifiedVisitors = summary.hasUnidentifiedVisitors || hour.hasUnidentifiedVisitors
            visitors.formUnion(hour.visitors)
        }
        (summary.visitors, summary.sketch) = (visitors.estimate, visitors.bytes)
        summary.pages = VisitSummary.topEntries(hours.map(\.pages))
        summary.notFoundPaths = VisitSummary.topEntries(hours.map(\.notFoundPaths))
        summary.referrers = VisitSummary.topEntries(hours.map(\.referrers))
        return summary
    }
}

/// One node's visit statistics for the last 24 hours.
public struct VisitSummary: Hashable, Sendable {
    /// A path or referrer with its count. The name is untrusted client input.
    public struct Entry: Hashable, Sendable {
        /// The path or referrer.
        public var name: String
        /// The number of occurrences. It may be too low if there were very many distinct names.
        public var count: Int
    }

    /// The total number of page views.
    public var pageViews = 0
    /// The number of requests that got 404.
    public var notFoundCount = 0
    /// The estimated number of unique visitors, by address, so a household counts once.
    public var visitors = 0
    /// The HyperLogLog sketch, for merging the visitor counts of several nodes. It doesn't reveal who visited.
    public var sketch: [UInt8] = []
    /// Whether some visitors came through a proxy that doesn't identify them. They aren't counted in ``visitors``.
    public var hasUnidentifiedVisitors = false
    /// The most viewed pages, in descending order.
    public var pages: [Entry] = []
    /// The paths that got 404 most often.
    public var notFoundPaths: [Entry] = []
    /// The most frequent referrers from other websites, as host and path.
    public var referrers: [Entry] = []

    /// Estimates the unique visitors of several nodes from their sketches; nil if a sketch is invalid.
    public static func estimateVisitors(from sketches: [[UInt8]]) -> Int? {
        var all = VisitorSketch()
        for bytes in sketches {
            guard let sketch = VisitorSketch(bytes: bytes) else { return nil }
            all.formUnion(sketch)
        }
        return all.estimate
    }

    /// The maximum number of entries per list.
    private static let maxEntries = 100

    fileprivate static func topEntries(_ hours: [VisitorLimitedHeavyHitters]) -> [Entry] {
        var sums: [String: Int] = [:]
        for hour in hours { sums.merge(hour.names.counts, uniquingKeysWith: +) }
        let sorted = sums.sorted { $0.value == $1.value ? $0.key < $1.key : $0.value > $1.value }
        return sorted.prefix(maxEntries).map { Entry(name: $0.key, count: $0.value) }
    }
}
