import NodeCore
import Publishing
import Wire

/// Many clusters of whole nodes, each with trouble that follows from its seed, and a calm phase in which it must come to
/// rest. The project's promises are checked all the while.
package struct Campaign: Sendable {
    /// How many nodes a cluster may have; small ones are the most frequent.
    package var nodes: ClosedRange<Int>
    /// For how long there is trouble.
    package var length: Duration
    /// What kinds of it.
    package var kinds: [FaultKind]
    /// Whether each line of the trace is printed at once.
    package var isTracing = false
    /// Centiseconds between advertisements, the default more often than others.
    private static let intervals: [UInt16] = [2, 2, 10, 100]
    /// For tests: a rule that nodes break.
    var flaw: Flaw?

    /// Trouble of every kind for ten seconds, among two to seven nodes, unless told otherwise.
    package init(
        nodes: ClosedRange<Int> = 2...7, length: Duration = .seconds(10), kinds: [FaultKind] = FaultKind.allCases
    ) {
        self.nodes = nodes
        self.length = length
        self.kinds = kinds
    }

    /// Runs the cluster of this seed.
    package func run(seed: UInt64) -> CampaignRun {
        var generator = SeededGenerator(seed: seed ^ 0xCA3A)
        let drawnCount = min(Int.random(in: nodes, using: &generator), Int.random(in: nodes, using: &generator))
        // A seed that asks for one kind alone is to have it.
        let count = max(drawnCount, kinds.map(\.minNodes).min() ?? drawnCount)
        let interval = Self.intervals.randomElement(using: &generator) ?? 2
        let plan = FaultPlan.random(seed: seed, hosts: count, length: length, kinds: kinds)
        let bounds = CampaignBounds(interval: interval, hasClonedDisks: plan.clonesDisks)
        var network = NodeNetwork.ofNodes(
            count, seed: seed, interval: interval, started: false, randomClockOffsets: true, flaw: { _ in flaw })
        network.replayCommand = replayCommand(seed)
        network.trace.isPrinted = isTracing
        network.checkers = bounds.checkers
        network.addTrace("\(count) nodes, an advertisement every \(Int(interval) * 10) ms, \(plan.steps.count) events")
        let begin = network.now
        network.startAll()
        network.run(for: .seconds(3))
        network.run(plan)
        let faultPhaseCounters = network.counters
        network.addTrace("calm")
        network.endAllFaults()
        let settlingTime = network.settle(within: bounds.settling)
        return CampaignRun(
            seed: seed, nodes: count, virtualTime: begin.duration(to: network.now), settlingTime: settlingTime,
            counters: network.counters, noFaultOccurred: faultPhaseCounters.noFaultOccurred(kinds),
            failure: network.violations.isEmpty ? nil : network.failureReport)
    }

    /// How a person runs this seed again.
    package func replayCommand(_ seed: UInt64) -> String {
        let defaults = Campaign()
        var words = ["make simulate SEED=\(seed)"]
        if nodes != defaults.nodes { words.append("NODES=\(nodes.lowerBound)-\(nodes.upperBound)") }
        if length != defaults.length { words.append("LENGTH=\(length.components.seconds)") }
        if kinds != defaults.kinds { words.append("FAULTS=\(kinds.map(\.rawValue).joined(separator: ","))") }
        return words.joined(separator: " ")
    }
}

/// What came of one seed.
package struct CampaignRun: Sendable {
    /// The seed.
    package let seed: UInt64
    /// The size of its cluster.
    package let nodes: Int
    /// How much virtual time passed.
    package let virtualTime: Duration
    /// How long it took to come to rest.
    package let settlingTime: Duration
    /// What really happened.
    let counters: FaultCounters
    /// Whether none of the trouble that was planned really happened: such a run shows nothing.
    package let noFaultOccurred: Bool
    /// The promises that were broken, how to see it again, and how it came to pass; nil if all held.
    package let failure: String?
}

/// How long each promise may take to hold in a campaign.
struct CampaignBounds {
    let checkers: [any Checker]
    /// From the end of all trouble until all is as it should be.
    let settling: Duration

    init(interval: UInt16, hasClonedDisks: Bool) {
        // Five advertisements: three that were missed, the skew, and one that was just due.
        let election = NodeBounds.election + .milliseconds(Int(interval) * 50)
        // Three others are asked six times each; a step takes an interval, and 100 ms at most.
        let handover = NodeBounds.addressRelease + .milliseconds(min(Int(interval) * 10, 100) * 18)
        // A restored card is not listened to until its later run has been silent for a minute.
        let cloneDelay = hasClonedDisks ? Duration.seconds(60) : .zero
        settling = NodeBounds.rediscovery + election + cloneDelay
        checkers = [
            OneActivePerPartition(bound: election + cloneDelay),
            NoAddressLeftBehind(bound: NodeBounds.addressRelease, handover: handover),
            OneClusterAfterHeal(bound: NodeBounds.convergence + cloneDelay), NothingChangesWithoutTheKey(),
            LightsTellTheTruth(bound: election), NoBlackHole(bound: NodeBounds.neighbourUpdate + cloneDelay),
            OneReleaseAfterHeal(bound: NodeBounds.convergence + cloneDelay),
            NoOldRelease(bound: NodeBounds.siteCatchUp + cloneDelay),
            NoHalfRelease(),
            ConnectionsFindTheirOwner(newBound: election + cloneDelay, establishedBound: settling),
        ]
    }
}

extension SimulatedNetwork where Host == NodeHost {
    /// For how long nothing may change once all is as it should be.
    private static var stablePeriod: Duration { .seconds(3) }

    /// Runs until all is as it should be, and stays so for a while; that it is not in time is a violation.
    /// - Returns: how long it took.
    fileprivate mutating func settle(within bound: Duration) -> Duration {
        let begin = now
        var stable: (holders: [HostID], at: Instant)?
        while begin.duration(to: stable?.at ?? now) <= bound {
            if let stable, stable.at.duration(to: now) >= Self.stablePeriod { return begin.duration(to: stable.at) }
            run(for: .milliseconds(100))
            resumeDrainedHosts()
            if !isSettled { stable = nil } else if stable?.holders != activeHosts { stable = (activeHosts, now) }
        }
        recordViolation(Violation(checker: "Settles", at: now, message: "not within \(bound): \(stateSummary)"))
        return bound
    }

    /// Of two people who spoke in two halves of a split, one is heard. Whoever looks at the whole cluster then sees who is out of
    /// service.
    private mutating func resumeDrainedHosts() {
        guard hosts.allSatisfy({ clusterView(of: $0).count == hosts.count }) else { return }
        for id in hosts where snapshot(of: id)?.isDraining == true {
            withHost(id) { host, now in host.setDraining(false, at: now) }
        }
    }

    /// One cluster of all, one holder, one newest key in use by all.
    private var isSettled: Bool {
        activeHosts.count == 1 && hosts.allSatisfy { clusterView(of: $0).count == hosts.count } && newestKeys.count == 1
            && hosts.allSatisfy { snapshot(of: $0)?.keysAreConverged == true }
            && hosts.allSatisfy { snapshot(of: $0)?.isDraining == false }
            && Set(hosts.map { site(of: $0) }).count == 1 && hosts.allSatisfy { site(of: $0).isServing }
    }

    private var stateSummary: String {
        let views = hosts.map { "\($0) sees \(clusterView(of: $0).count)" }.joined(separator: ", ")
        return "Active: \(activeHosts); \(views); \(newestKeys.count) newest keys; "
            + "sites: " + hosts.map { "\(site(of: $0).edition?.description ?? "-")" }.joined(separator: ", ")
    }

    /// The newest keys of the running hosts.
    var newestKeys: Set<ClusterKey> { Set(hosts.compactMap { snapshot(of: $0)?.keyRing.newest.key }) }
}

extension FaultCounters {
    /// Whether none of these kinds of trouble happened.
    func noFaultOccurred(_ kinds: [FaultKind]) -> Bool { kinds.allSatisfy { self[keyPath: $0.counterKeyPath] == 0 } }
}
