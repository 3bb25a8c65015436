import Membership
import Wire

/// Measures the membership protocol's detection times and traffic by cluster size, in virtual time.
package struct ClusterCurves: Sendable {
    /// The number of runs per figure.
    package let seeds: Int

    /// Creates a benchmark with this many runs per figure.
    package init(seeds: Int) { self.seeds = seeds }

    /// Larger clusters start with complete member lists, because simulating their discovery takes too long.
    package static let maxNodesFormedByGossip = 50

    /// The measurements for one cluster size.
    package struct Point: Sendable {
        /// The cluster's size.
        package let nodes: Int
        /// The number of seeds that were run.
        package var runs = 0
        /// From a crash until the first member suspects it.
        package var firstSuspicion: [Duration] = []
        /// From a crash until all members consider it dead.
        package var confirmedDeath: [Duration] = []
        /// From a node's start until all members consider each other alive.
        package var join: [Duration] = []
        /// From the end of a partition into halves until all members consider each other alive.
        package var heal: [Duration] = []
        /// The traffic that one idle node sends.
        package var bytesPerSecond = 0.0
        package var packetsPerSecond = 0.0
    }

    /// Measures clusters of this size. Large ones get fewer runs.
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
        // Wait until the gossip about the joins has died down.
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

    /// Crashes several nodes at once. Returns, for each seed, the time until all survivors consider them all dead.
    package func measureCorrelatedCrashes(nodes: Int, crashes: Int) -> [Duration] {
        (1...UInt64(seeds)).map { seed in
            var network = SWIMNetwork.ofMembers(nodes, seed: seed, isPreformed: false)
            network.run(for: .milliseconds(5000 + Int(seed) * 37))
            return network.measureCrashDetection((0..<crashes).map { HostID($0) }).death
        }
    }
}

/// A network of hosts that run only the membership protocol.
typealias SWIMNetwork = SimulatedNetwork<SWIMHost>

extension SimulatedNetwork where Host == SWIMHost {
    /// A local network: a datagram takes 0.2 to 2 ms.
    static let lanConditions = LinkConditions(delay: .microseconds(200), jitter: .microseconds(1800), capacity: 100_000)

    /// Returns a converged cluster. Its nodes start within a second and discover each other, or with `isPreformed` are
    /// introduced to each other directly.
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

    /// Gives all hosts the full member list by exchanging state with the first one, bypassing the network.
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
        // Refresh the machines' deadlines, which the direct calls have changed.
        for id in hosts { withHost(id) { _, _ in [] } }
    }

    /// Whether each running host's count of live peers equals the number of other running hosts.
    var isConverged: Bool {
        let running = hosts.filter { machines[$0.index].state == .running }
        return running.allSatisfy { programs[$0.index]?.aliveCount == running.count - 1 }
    }

    /// Returns the time until `isConverged`, at most `timeout`.
    @discardableResult
    mutating func runUntilConverged() -> Duration { measureTime { $0.isConverged } }

    /// Clears these hosts' `changes`, and makes them record new ones.
    mutating func startRecording(on ids: [HostID]) {
        for id in ids {
            withHost(id) { host, _ in
                host.clearChanges()
                host.isRecording = true
                return []
            }
        }
    }

    /// Crashes `victims`. Returns the times until the first suspicion, and until all survivors consider them all dead.
    mutating func measureCrashDetection(_ victims: [HostID]) -> (suspicion: Duration, death: Duration) {
        let begin = now
        let survivors = hosts.filter { !victims.contains($0) }
        startRecording(on: survivors)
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

    /// Runs for `time`, and returns the average traffic per node and second.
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

    /// Measured times are capped at this value.
    private static var timeout: Duration { .seconds(60) }

    private mutating func measureTime(until condition: (Self) -> Bool) -> Duration {
        let begin = now
        while !condition(self), begin.duration(to: now) < Self.timeout { run(for: .milliseconds(5)) }
        return min(begin.duration(to: now), Self.timeout)
    }
}
