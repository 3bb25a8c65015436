import Membership
import Wire

/// How often members that live are held for dead, in bad weather.
package struct FalseDeaths: Sendable {
    /// What is measured: ours, or ours without what Lifeguard added to SWIM.
    package enum Variant: String, CaseIterable, Sendable {
        case bramble = "Bramble"
        case withoutLifeguard = "SWIM without Lifeguard"
    }

    /// What is wrong.
    package enum Impairment: String, CaseIterable, Sendable {
        case loss5 = "loss 5 %"
        case loss20 = "loss 20 %"
        case loss40 = "loss 40 %"
        case loss60 = "loss 60 %"
        case jitter = "20 to 80 ms"
        case duplicationAndReordering = "30 % doubled, 30 % overtaken"
        /// One node is not heard by another.
        case oneWay = "one way cut"
        /// One node stands still for up to 1.5 s, again and again. That it is held for dead is right; the others are well.
        case slowNode = "one slow node"
        /// One node stands still for up to half a second, and is to live too.
        case brieflyStalledNode = "one halting node"
    }

    /// What came of so much time.
    package struct Counts: Sendable {
        package let variant: Variant
        package let impairment: Impairment
        package let nodes: Int
        /// How long all nodes ran together.
        package var nodeTime = Duration.zero
        /// How often a member that lives came under suspicion: once, however many suspected it.
        package var suspicions = 0
        /// How often one was held for dead: once, however many believed it.
        package var deaths = 0
    }

    /// How much time of each seed is looked at.
    package let length: Duration
    /// How many seeds.
    package let seeds: Int

    /// So many seeds of so much time.
    package init(seeds: Int, length: Duration) {
        self.seeds = seeds
        self.length = length
    }

    /// Counts for one size of cluster.
    package func measure(_ variant: Variant, _ impairment: Impairment, nodes: Int) -> Counts {
        var counts = Counts(variant: variant, impairment: impairment, nodes: nodes)
        for seed in 1...UInt64(seeds) {
            var network = SWIMNetwork.ofMembers(
                nodes, seed: seed, isPreformed: false, configuration: configuration(variant))
            network.run(for: .seconds(5))
            inject(impairment, in: &network)
            network.startRecording()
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

    /// Without what Lifeguard added to SWIM: no node doubts itself, a suspicion lasts as long as ours does when it is
    /// confirmed, whoever confirms it, and no suspect is pinged for being one. All else, and so how soon a crash is
    /// found, is as in ours.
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
    fileprivate mutating func startRecording() {
        for id in hosts {
            withHost(id) { host, _ in
                host.clearChanges()
                host.isRecording = true
                return []
            }
        }
    }

    /// How often a host came to be held for this by somebody while nobody did so before.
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
