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
    public var opened: Int
    /// The number of requests for something that doesn't exist.
    public var missed: Int
    /// The estimated number of unique visitors.
    public var visitors: Int
    /// The HyperLogLog sketch of the visitors, one letter per register, for merging with other nodes. Nil from an older
    /// version.
    public var sketch: String?
    /// Whether some visitors went uncounted behind a proxy that doesn't forward their addresses.
    public var hidesVisitors: Bool
    /// The most viewed pages.
    public var pages: [Entry]
    /// The most requested paths that don't exist.
    public var missing: [Entry]
    /// The most frequent referrers from other websites.
    public var referrers: [Entry]

    /// Creates one node's statistics.
    public init(
        seconds: UInt64, opened: Int, missed: Int, visitors: Int, hidesVisitors: Bool = false, pages: [Entry],
        missing: [Entry], referrers: [Entry]
    ) {
        (self.seconds, self.opened, self.missed) = (seconds, opened, missed)
        (self.visitors, self.hidesVisitors) = (visitors, hidesVisitors)
        (self.pages, self.missing, self.referrers) = (pages, missing, referrers)
    }

    enum CodingKeys: String, CodingKey {
        case seconds, opened, missed, visitors, sketch, pages, missing, referrers
        case hidesVisitors = "hides_visitors"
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
        public var opened: Int?
    }

    /// The schema version of this report.
    public var version = 1
    /// The live nodes, the reporting node first.
    public var nodes: [Node]
    /// The number of page views.
    public var opened: Int
    /// The number of requests for something that doesn't exist.
    public var missed: Int
    /// The estimated lower bound of unique visitors: the merged estimate, or else the highest count of any node.
    public var visitorsAtLeast: Int
    /// The estimated upper bound of unique visitors: the merged estimate, or else the sum over all nodes.
    public var visitorsAtMost: Int
    /// Whether some visitors went uncounted behind a proxy that doesn't forward their addresses.
    public var hidesVisitors: Bool
    /// The most viewed pages.
    public var pages: [VisitCounts.Entry]
    /// The most requested paths that don't exist.
    public var missing: [VisitCounts.Entry]
    /// The most frequent referrers from other websites.
    public var referrers: [VisitCounts.Entry]

    enum CodingKeys: String, CodingKey {
        case version, nodes, opened, missed, pages, missing, referrers
        case visitorsAtLeast = "visitors_at_least"
        case visitorsAtMost = "visitors_at_most"
        case hidesVisitors = "hides_visitors"
    }

    /// Sums the statistics of `nodes`, whose counts are nil if unreachable. `visitors` is the merged estimate of unique
    /// visitors, if known.
    public init(_ nodes: [(name: String, counts: VisitCounts?)], visitors: Int? = nil) {
        self.nodes = nodes.map { Node(name: $0.name, seconds: $0.counts?.seconds, opened: $0.counts?.opened) }
        let counts = nodes.compactMap(\.counts)
        opened = Self.sum(counts.map(\.opened))
        missed = Self.sum(counts.map(\.missed))
        visitorsAtLeast = counts.map(\.visitors).max() ?? 0
        visitorsAtMost = Self.sum(counts.map(\.visitors))
        if let visitors {
            // All three numbers are estimates, so clamp the merged one to the bounds.
            visitorsAtLeast = min(max(visitors, visitorsAtLeast), visitorsAtMost)
            visitorsAtMost = visitorsAtLeast
        }
        hidesVisitors = counts.contains(where: \.hidesVisitors)
        pages = Self.sum(counts.map(\.pages))
        missing = Self.sum(counts.map(\.missing))
        referrers = Self.sum(counts.map(\.referrers))
    }

    /// Sums with saturation and ignores negative values, because other nodes' numbers aren't validated.
    private static func sum(_ numbers: [Int]) -> Int {
        numbers.reduce(0) { sum, number in
            let (next, overflow) = sum.addingReportingOverflow(max(0, number))
            return overflow ? .max : next
        }
    }

    private static func sum(_ lists: [[VisitCounts.Entry]]) -> [VisitCounts.Entry] {
        var sums: [String: Int] = [:]
        for entry in lists.joined() { sums[entry.name] = sum([sums[entry.name] ?? 0, entry.count]) }
        let sorted = sums.sorted { $0.value == $1.value ? $0.key < $1.key : $0.value > $1.value }
        return sorted.prefix(100).map { VisitCounts.Entry(name: $0.key, count: $0.value) }
    }
}
