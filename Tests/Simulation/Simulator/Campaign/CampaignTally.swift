/// The aggregated results of a campaign's runs.
package struct CampaignTally: Sendable {
    /// The number of runs.
    package private(set) var runs = 0
    /// The runs that violated an invariant or in which no fault occurred, sorted by seed.
    package private(set) var failed: [CampaignRun] = []
    /// The sum of each run's virtual time multiplied by its number of nodes.
    package private(set) var nodeTime = Duration.zero
    /// How many datagrams were sent.
    package private(set) var datagrams = 0
    private var settlingTimes: [Duration] = []
    private var faultCounts: [FaultKind: Int] = [:]

    /// Creates an empty tally.
    package init() {}

    /// Adds a run's result.
    package mutating func add(_ run: CampaignRun) {
        runs += 1
        nodeTime += run.virtualTime * run.nodes
        datagrams += run.counters.sent
        settlingTimes.append(run.settlingTime)
        for kind in FaultKind.allCases { faultCounts[kind, default: 0] += run.counters[keyPath: kind.counterKeyPath] }
        guard run.failure != nil || run.noFaultOccurred else { return }
        failed.append(run)
        failed.sort { $0.seed < $1.seed }
    }

    /// Returns how often this kind of fault occurred: affected frames for network faults, otherwise events.
    package func count(of kind: FaultKind) -> Int { faultCounts[kind] ?? 0 }

    /// The median and maximum time from the end of the faults until convergence.
    package var settling: (median: Duration, max: Duration) {
        let sorted = settlingTimes.sorted()
        return sorted.isEmpty ? (.zero, .zero) : (sorted[sorted.count / 2], sorted[sorted.count - 1])
    }
}
