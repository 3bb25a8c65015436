import Membership
import Wire

/// Figures of membership for clusters of many sizes, in virtual time.
package struct ClusterCurves: Sendable {
    /// How many seeds each figure comes from.
    package let seeds: Int

    /// Curves over so many seeds.
    package init(seeds: Int) { self.seeds = seeds }

    /// Beyond so many nodes a cluster is not formed, but there: each meets each, and tells it of all others.
    package static let maxNodesFormedByGossip = 50

    /// What is measured for one size.
    package struct Point: Sendable {
        /// The cluster's size.
        package let nodes: Int
        /// How many seeds it comes from.
        package var runs = 0
        /// From a crash until the first member suspects it.
        package var firstSuspicion: [Duration] = []
        /// From a crash until all members hold it for dead.
        package var confirmedDeath: [Duration] = []
        /// From a node's start until it and all others hold each other for alive.
        package var join: [Duration] = []
        /// From the end of a split into halves until all hold each other for alive.
        package var heal: [Duration] = []
        /// What a node sends in a second when nothing happens.
        package var bytesPerSecond = 0.0
        package var packetsPerSecond = 0.0
    }

    /// The figures for clusters of this size; fewer runs of large ones.
    package func measurePoint(nodes: Int) -> Point {
        var point = Point(nodes: nodes)
        let runs = nodes <= Self.maxNodesFormedByGossip ? seeds : max(1, min(seeds, 400 / nodes))
        for seed in 1...UInt64(runs) { measure(&point, seed: seed) }
        point.bytesPerSecond /= Double(runs)
        point.packetsPerSecond /= Double(runs)
        point.runs = runs
        return point
    }

    private func measure(_ point: inout Point, seed: UInt64) {
        let formsByGossip = point.nodes <= Self.maxNodesFormedByGossip
        var network = SWIMNetwork.ofMembers(point.nodes, seed: seed, isPreformed: !formsByGossip)
        // Until all that is new has been told to everybody.
        network.run(for: formsByGossip ? .seconds(15) : .seconds(25))
        let traffic = network.measureTraffic(for: formsByGossip ? .seconds(20) : .seconds(10))
        point.bytesPerSecond += traffic.bytes
        point.packetsPerSecond += traffic.packets

        let victim = HostID(Int(seed) % point.nodes)
        let detection = network.measureCrashDetection([victim])
        point.firstSuspicion.append(detection.suspicion)
        point.confirmedDeath.append(detection.death)
        network.run(for: .seconds(5))
        network.apply(.start(victim, keepingDisk: true))
        point.join.append(network.runUntilConverged())
        network.run(for: .seconds(10))
        let half = point.nodes / 2
        network.apply(.partition([Array(network.hosts[..<half]), Array(network.hosts[half...])]))
        network.run(for: .seconds(30))
        network.apply(.heal)
        point.heal.append(network.runUntilConverged())
    }

    /// How long it takes until all that are left hold all for dead that crashed at once.
    package func measureCorrelatedCrashes(nodes: Int, crashes: Int) -> [Duration] {
        (1...UInt64(seeds)).map { seed in
            var network = SWIMNetwork.ofMembers(nodes, seed: seed, isPreformed: false)
            network.run(for: .milliseconds(5000 + Int(seed) * 37))
            return network.measureCrashDetection((0..<crashes).map { HostID($0) }).death
        }
    }
}

/// Networks of membership alone.
typealias SWIMNetwork = SimulatedNetwork<SWIMHost>

extension SimulatedNetwork where Host == SWIMHost {
    /// A local network: a datagram takes 0.2 to 2 ms.
    static let lanConditions = LinkConditions(delay: .microseconds(200), jitter: .microseconds(1800), capacity: 100_000)

    /// A cluster: its nodes were started within a second and have found each other, or they just know each other.
    static func ofMembers(
        _ count: Int, seed: UInt64, isPreformed: Bool, configuration: SWIM.Configuration = .lan
    ) -> SWIMNetwork {
        let setup = SWIMHost.Setup(configuration: configuration, skipsChallenge: isPreformed)
        var network = SWIMNetwork(seed: seed, hosts: count, conditions: lanConditions, randomClockOffsets: true) {
            SWIMHost($0, setup)
        }
        for id in network.hosts {
            network.apply(.start(id, keepingDisk: true))
            if !isPreformed { network.run(for: .milliseconds(1000 / count)) }
        }
        if isPreformed { network.introduceAll() }
        network.runUntilConverged()
        return network
    }

    /// Each learns of all others at once, from the first.
    private mutating func introduceAll() {
        for _ in 0..<2 {
            for id in hosts.dropFirst() {
                guard var newcomer = programs[id.index].take(), var first = programs[0].take() else { continue }
                let (newcomerAddress, firstAddress) = (address(of: id), address(of: hosts[0]))
                let requests = newcomer.introduce(first.session, at: firstAddress, now: time(on: id))
                let replies = first.receivePayloads(
                    requests, from: newcomerAddress, sender: newcomer.session, at: time(on: hosts[0]))
                _ = newcomer.receivePayloads(replies, from: firstAddress, sender: first.session, at: time(on: id))
                programs[id.index] = newcomer
                programs[0] = first
            }
        }
        // What is due now is what was due before all this.
        for id in hosts { withHost(id) { _, _ in [] } }
    }

    /// Whether every running node holds every one for alive, and nobody else.
    var isConverged: Bool {
        let running = hosts.filter { machines[$0.index].state == .running }
        return running.allSatisfy { programs[$0.index]?.aliveCount == running.count - 1 }
    }

    /// Runs until all hold each other for alive.
    @discardableResult
    mutating func runUntilConverged() -> Duration { measureTime { $0.isConverged } }

    /// Lets these crash: how long it takes until one of the others suspects one of them, and until all hold all for dead.
    mutating func measureCrashDetection(_ victims: [HostID]) -> (suspicion: Duration, death: Duration) {
        let begin = now
        let survivors = hosts.filter { !victims.contains($0) }
        for id in survivors {
            withHost(id) { host, _ in
                host.clearChanges()
                host.isRecording = true
                return []
            }
        }
        for id in victims { apply(.crash(id)) }
        let nodes = victims.map { SWIMHost.node($0) }
        let death = measureTime { network in
            survivors.allSatisfy { id in nodes.allSatisfy { network.programs[id.index]?.states[$0] == .dead } }
        }
        let suspicions = survivors.compactMap { id in
            programs[id.index]?.changes.first { nodes.contains($0.node) && $0.state == .suspect }
                .map { $0.at.advanced(by: .zero - machines[id.index].clockOffset) }
        }
        for id in survivors {
            withHost(id) { host, _ in
                host.isRecording = false
                return []
            }
        }
        return (suspicions.min().map { begin.duration(to: $0) } ?? Self.timeout, death)
    }

    /// What a node sends in a second, on average, while nothing happens.
    mutating func measureTraffic(for time: Duration) -> (bytes: Double, packets: Double) {
        for id in hosts {
            withHost(id) { host, _ in
                host.resetTraffic()
                return []
            }
        }
        run(for: time)
        let sent = hosts.compactMap { programs[$0.index]?.traffic }
        let nodeSeconds = Double(time.wholeNanoseconds) / 1e9 * Double(hosts.count)
        return (
            Double(sent.reduce(0) { $0 + $1.bytes }) / nodeSeconds,
            Double(sent.reduce(0) { $0 + $1.packets }) / nodeSeconds
        )
    }

    /// A time of so much says that it was longer.
    private static var timeout: Duration { .seconds(60) }

    private mutating func measureTime(until condition: (Self) -> Bool) -> Duration {
        let begin = now
        while !condition(self), begin.duration(to: now) < Self.timeout { run(for: .milliseconds(5)) }
        return min(begin.duration(to: now), Self.timeout)
    }
}
