import Membership
import Wire

/// Measures the failure detector's false positives on an impaired network: live members that are declared dead.
package struct FalseDeaths: Sendable {
    /// The protocol under test: Bramble's, or the same without the Lifeguard extensions to SWIM.
    package enum Variant: String, CaseIterable, Sendable {
        case bramble = "Bramble"
        case withoutLifeguard = "SWIM without Lifeguard"
    }

    /// The fault that lasts throughout a measurement.
    package enum Impairment: String, CaseIterable, Sendable {
        case loss5 = "loss 5 %"
        case loss20 = "loss 20 %"
        case loss40 = "loss 40 %"
        case loss60 = "loss 60 %"
        case jitter = "20 to 80 ms"
        case duplicationAndReordering = "30 % doubled, 30 % overtaken"
        /// The link from one node to another is cut.
        case oneWay = "one way cut"
        /// One node stalls repeatedly for up to 1.5 s. Declaring it dead is correct, so only the others are counted.
        case slowNode = "one slow node"
        /// One node stalls repeatedly for up to 0.5 s, and should stay alive.
        case brieflyStalledNode = "one halting node"
    }

    /// The result for one variant, impairment and cluster size.
    package struct Counts: Sendable {
        package let variant: Variant
        package let impairment: Impairment
        package let nodes: Int
        /// The measured time, summed over nodes and seeds.
        package var nodeTime = Duration.zero
        /// How often a live member became suspect. Overlapping suspicions by several nodes count once.
        package var suspicions = 0
        /// How often a live member was declared dead. Overlapping verdicts by several nodes count once.
        package var deaths = 0
    }

    /// The measured virtual time per seed.
    package let length: Duration
    /// The number of runs per measurement.
    package let seeds: Int

    /// Creates a benchmark of `seeds` runs of `length` each.
    package init(seeds: Int, length: Duration) {
        self.seeds = seeds
        self.length = length
    }

    /// Runs all seeds with one cluster size, and sums their false positives.
    package func measure(_ variant: Variant, _ impairment: Impairment, nodes: Int) -> Counts {
        var counts = Counts(variant: variant, impairment: impairment, nodes: nodes)
        for seed in 1...UInt64(seeds) {
            var network = SWIMNetwork.ofMembers(
                nodes, seed: seed, isPreformed: false, configuration: configuration(variant))
            network.run(for: .seconds(5))
            inject(impairment, in: &network)
            network.startRecording(on: network.hosts)
            network.run(for: length)
            for id in network.hosts where impairment != .slowNode || id != Self.impairedHost {
                counts.nodeTime += length
                counts.suspicions += network.episodeCount(of: id, in: [.suspect, .dead])
                counts.deaths += network.episodeCount(of: id, in: [.dead])
            }
        }
        return counts
    }

    private static let impairedHost = HostID(0)

    private func inject(_ impairment: Impairment, in network: inout SWIMNetwork) {
        var conditions = SWIMNetwork.lanConditions
        switch impairment {
        case .loss5: conditions.loss = 0.05
        case .loss20: conditions.loss = 0.2
        case .loss40: conditions.loss = 0.4
        case .loss60: conditions.loss = 0.6
        case .jitter:
            conditions.delay = .milliseconds(20)
            conditions.jitter = .milliseconds(60)
        case .duplicationAndReordering:
            conditions.duplication = 0.3
            conditions.reordering = 0.3
        case .oneWay: network.apply(.cutOneWay(from: Self.impairedHost, to: HostID(1)))
        case .slowNode: network.apply(.slow(Self.impairedHost, maxStall: .milliseconds(1500)))
        case .brieflyStalledNode: network.apply(.slow(Self.impairedHost, maxStall: .milliseconds(500)))
        }
        network.apply(.conditions(conditions))
    }

    /// Without Lifeguard there is no local health score, the suspicion timeout is fixed at its minimum, and suspects
    /// get no extra pings. Everything else is equal, so a real crash is detected as fast.
    private func configuration(_ variant: Variant) -> SWIM.Configuration {
        var configuration = SWIM.Configuration.lan
        guard variant == .withoutLifeguard else { return configuration }
        configuration.maxLocalHealthScore = 0
        configuration.maxSuspicionMultiplier = 1
        configuration.expectedConfirmations = 0
        configuration.suspectPingInterval = .seconds(3600)
        return configuration
    }
}

extension SimulatedNetwork where Host == SWIMHost {
    /// Counts the periods during which at least one observer had the host in one of these states.
    fileprivate func episodeCount(of id: HostID, in states: [Member.State]) -> Int {
        let node = SWIMHost.node(id)
        var changes = hosts.flatMap { observer in
            (programs[observer.index]?.changes ?? []).filter { $0.node == node }.map {
                (
                    at: $0.at.advanced(by: .zero - machines[observer.index].clockOffset), observer: observer,
                    state: $0.state
                )
            }
        }
        changes.sort { ($0.at, $0.observer) < ($1.at, $1.observer) }
        var reporters: Set<HostID> = []
        var episodes = 0
        for change in changes {
            if states.contains(change.state) {
                if reporters.isEmpty { episodes += 1 }
                reporters.insert(change.observer)
            } else {
                reporters.remove(change.observer)
            }
        }
        return episodes
    }
}
