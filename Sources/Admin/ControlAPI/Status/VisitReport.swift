/// One node's visit statistics for the last day.
public struct VisitCounts: Codable, Hashable, Sendable {
    /// A page and its hit count. The name is untrusted client input.
    public struct Entry: Codable, Hashable, Sendable {
        /// The page's path, or the host and path of a referrer.
        public var name: String
        /// The number of hits.
        public var count: Int

        /// Creates an entry.
        public init(name: String, count: Int) { (self.name, self.count) = (name, count) }
    }

    /// The length of the counting period in seconds, at most a day.
    public var seconds: UInt64
    /// The number of page views.
    public var pageViews: Int
    /// The number of requests for something that doesn't exist.
    public var notFoundCount: Int
    /// The estimated number of unique visitors.
    public var visitors: Int
    /// The HyperLogLog sketch of the visitors, one letter per register, for merging with other nodes. Nil from an older
    /// version.
    public var sketch: String?
    /// Whether some visitors went uncounted behind a proxy that doesn't forward their addresses.
    public var hasUnidentifiedVisitors: Bool
    /// The most viewed pages.
    public var pages: [Entry]
    /// The most requested paths that don't exist.
    public var notFoundPaths: [Entry]
    /// The most frequent referrers from other websites.
    public var referrers: [Entry]

    /// Creates one node's statistics.
    public init(
        seconds: UInt64, pageViews: Int, notFoundCount: Int, visitors: Int, hasUnidentifiedVisitors: Bool = false,
        pages: [Entry],
        notFoundPaths: [Entry], referrers: [Entry]
    ) {
        (self.seconds, self.pageViews, self.notFoundCount) = (seconds, pageViews, notFoundCount)
        (self.visitors, self.hasUnidentifiedVisitors) = (visitors, hasUnidentifiedVisitors)
        (self.pages, self.notFoundPaths, self.referrers) = (pages, notFoundPaths, referrers)
    }

    enum CodingKeys: String, CodingKey {
        case seconds, visitors, sketch, pages, referrers
        case pageViews = "opened"
        case notFoundCount = "missed"
        case notFoundPaths = "missing"
        case hasUnidentifiedVisitors = "hides_visitors"
    }
}

/// The last day's visit statistics of all reachable nodes, as returned by `bramble status --visits`.
///
/// JSON field names are stable, like those of ``StatusReport``.
public struct VisitReport: Codable, Hashable, Sendable {
    /// One node's contribution to the statistics.
    public struct Node: Codable, Hashable, Sendable {
        /// The node name.
        public var name: String
        /// The length of the node's counting period in seconds, at most a day; nil if the node was unreachable.
        public var seconds: UInt64?
        /// The number of page views that the node served.
        public var pageViews: Int?

        enum CodingKeys: String, CodingKey {
            case name, seconds
            case pageViews = "opened"
        }
    }

    /// The schema version of this report.
    public var version = 1
    /// The live nodes, the reporting node first.
    public var nodes: [Node]
    /// The number of page views.
    public var pageViews: Int
    /// The number of requests for something that doesn't exist.
    public var notFoundCount: Int
    /// The estimated lower bound of unique visitors: the merged estimate, or else the highest count of any node.
    public var visitorsAtLeast: Int
    /// The estimated upper bound of unique visitors: the merged estimate, or else the sum over all nodes.
    public var visitorsAtMost: Int
    /// Whether some visitors went uncounted behind a proxy that doesn't forward their addresses.
    public var hasUnidentifiedVisitors: Bool
    /// The most viewed pages.
    public var pages: [VisitCounts.Entry]
    /// The most requested paths that don't exist.
    public var notFoundPaths: [VisitCounts.Entry]
    /// The most frequent referrers from other websites.
    public var referrers: [VisitCounts.Entry]

    enum CodingKeys: String, CodingKey {
        case version, nodes, pages, referrers
        case pageViews = "opened"
        case notFoundCount = "missed"
        case notFoundPaths = "missing"
        case visitorsAtLeast = "visitors_at_least"
        case visitorsAtMost = "visitors_at_most"
        case hasUnidentifiedVisitors = "hides_visitors"
    }

    /// Sums the statistics of `nodes`, whose counts are nil if unreachable. `visitors` is the merged estimate of unique
    /// visitors, if known.
    public init(_ nodes: [(name: String, counts: VisitCounts?)], visitors: Int? = nil) {
        self.nodes = nodes.map { Node(name: $0.name, seconds: $0.counts?.seconds, pageViews: $0.counts?.pageViews) }
        let counts = nodes.compactMap(\.counts)
        pageViews = Self.sum(counts.map(\.pageViews))
        notFoundCount = Self.sum(counts.map(\.notFoundCount))
        visitorsAtLeast = counts.map(\.visitors).max() ?? 0
        visitorsAtMost = Self.sum(counts.map(\.visitors))
        if let visitors {
            // All three numbers are estimates, so clamp the merged one to the bounds.
            visitorsAtLeast = min(max(visitors, visitorsAtLeast), visitorsAtMost)
            visitorsAtMost = visitorsAtLeast
        }
        hasUnidentifiedVisitors = counts.contains(where: \.hasUnidentifiedVisitors)
        pages = Self.sum(counts.map(\.pages))
        notFoundPaths = Self.sum(counts.map(\.notFoundPaths))
        referrers = Self.sum(counts.map(\.referrers))
    }

    /// Sums with saturation and ignores negative values, because other nodes' numbers aren't validated.
    private static func sum(_ numbers: [Int]) -> Int {
        numbers.reduce(0) { sum, number in
            let (next, overflow) = sum.addingReportingOverflow(max(0, number))
            return overflow ? .max : next
        }
    }

    /// Adds up the counts by name, and returns the 100 highest.
    private static func sum(_ lists: [[VisitCounts.Entry]]) -> [VisitCounts.Entry] {
        var sums: [String: Int] = [:]
        for entry in lists.joined() { sums[entry.name] = sum([sums[entry.name] ?? 0, entry.count]) }
        let sorted = sums.sorted { $0.value == $1.value ? $0.key < $1.key : $0.value > $1.value }
        return sorted.prefix(100).map { VisitCounts.Entry(name: $0.key, count: $0.value) }
    }
}
