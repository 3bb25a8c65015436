/// A page that somebody has opened, or wanted to.
struct Visit: Sendable {
    var path: String
    /// Whether there was none.
    var isNotFound = false
    /// The page of another website that led here.
    var referrer: String?
    /// A hash of the visitor's network address.
    var visitorHash: UInt64
    /// Whether that is the visitor's own address, and not a proxy's.
    var isVisitorKnown = true
}

/// What visitors did in the last day, hour by hour, in memory alone: some kilobytes, and about four megabytes if many of them together
/// send all the names that they can.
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

    /// The hour that is under way, and those before it.
    private static let retainedHours = 24
    private var hours: [Int: HourBucket] = [:]

    /// Visits of an hour, counted from any one.
    mutating func add(_ visits: [Visit], hour: Int) {
        if hours[hour] == nil { hours = hours.filter { $0.key > hour - Self.retainedHours } }
        for visit in visits { hours[hour, default: HourBucket()].add(visit) }
    }

    /// All that is known of the day until this hour.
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

/// What visitors of one node did in the last day.
public struct VisitSummary: Hashable, Sendable {
    /// A page, and how often. The name is a stranger's text.
    public struct Entry: Hashable, Sendable {
        /// The page.
        public var name: String
        /// How often it was opened, wanted, or led here; rather less than more where very many names came.
        public var count: Int
    }

    /// How many pages were opened in all.
    public var pageViews = 0
    /// How often somebody wanted something that isn't there.
    public var notFoundCount = 0
    /// About how many visitors there were: addresses, of which a household has one.
    public var visitors = 0
    /// By this, the visitors of several nodes can be counted together. Nobody can tell from it who they were.
    public var sketch: [UInt8] = []
    /// Whether some came through a proxy that doesn't say who they are. They aren't among ``visitors``.
    public var hasUnidentifiedVisitors = false
    /// The pages that were opened most often, the first one most.
    public var pages: [Entry] = []
    /// What was wanted and isn't there.
    public var notFoundPaths: [Entry] = []
    /// The pages of other websites that led here: host and path.
    public var referrers: [Entry] = []

    /// About how many visitors several nodes had, by their sketches; nil if one of these makes no sense.
    public static func estimateVisitors(from sketches: [[UInt8]]) -> Int? {
        var all = VisitorSketch()
        for bytes in sketches {
            guard let sketch = VisitorSketch(bytes: bytes) else { return nil }
            all.formUnion(sketch)
        }
        return all.estimate
    }

    /// So many of each list are told.
    private static let maxEntries = 100

    fileprivate static func topEntries(_ hours: [VisitorLimitedHeavyHitters]) -> [Entry] {
        var sums: [String: Int] = [:]
        for hour in hours { sums.merge(hour.names.counts, uniquingKeysWith: +) }
        let sorted = sums.sorted { $0.value == $1.value ? $0.key < $1.key : $0.value > $1.value }
        return sorted.prefix(maxEntries).map { Entry(name: $0.key, count: $0.value) }
    }
}
