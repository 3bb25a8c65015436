import Balancing
import NodeCore
import Testing
import Wire

@testable import Simulator

@Suite("Links with delay, jitter and loss")
struct LinkScenarios {
    /// Two hops of 4 to 40 ms each.
    private static let jittery = LinkConditions(delay: .milliseconds(8), jitter: .milliseconds(72))

    /// The hosts that `leader` gives new connections.
    private func serving(_ network: NodeNetwork, _ leader: HostID) -> [HostID] {
        let members = network.sharePlan(of: leader)?.members ?? []
        return network.hosts.filter { id in members.contains { $0.address.ipv4 == id.address.ip && $0.weight > 0 } }
    }

    /// The hosts whose link any host reports.
    private func blamed(_ network: NodeNetwork) -> [HostID] {
        let problems = network.hosts.flatMap { network.snapshot(of: $0)?.problems ?? [] }.map(\.problem)
        return network.hosts.filter { id in
            network.snapshot(of: id).map { problems.contains(.badLink($0.session.node)) } ?? false
        }
    }

    private func transitions(_ network: NodeNetwork) -> [UInt64?] {
        network.hosts.map { network.snapshot(of: $0)?.floatingAddresses.first?.transitionCount }
    }

    private func setOnWiFi(_ id: HostID, in network: inout NodeNetwork) {
        network.withHost(id) { host, now in host.execute(host.node.setOnWiFi(true, at: now), at: now) }
    }

    /// Cuts the leader's power, and returns the time until another host leads.
    private func takeOver(_ network: inout NodeNetwork) throws -> Duration {
        network.apply(.powerOff(try network.leader()))
        let start = network.now
        for _ in 0..<5000 where network.activeHosts.isEmpty { network.run(for: .milliseconds(1)) }
        return start.duration(to: network.now)
    }

    @Test("with jitter on all links nobody is dropped, and handovers and takeovers work", arguments: Seeds.first(3))
    func jitter(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3, seed: seed, started: false)
        network.apply(.conditions(Self.jittery))
        network.startAll()
        network.run(for: .seconds(10))
        let (leader, before) = (try network.leader(), transitions(network))
        for _ in 0..<120 {
            network.run(for: .milliseconds(500))
            try #require(serving(network, leader) == network.hosts && blamed(network).isEmpty, network.report)
        }
        #expect(transitions(network) == before, network.report)
        network.withHost(leader) { host, now in host.execute(host.node.resign(at: now) ?? [], at: now) }
        network.run(for: .seconds(2))
        #expect(zip(transitions(network), before).map { ($0 ?? 0) - ($1 ?? 0) }.sorted() == [0, 1, 1], network.report)
        #expect(try takeOver(&network) < .milliseconds(600))
        network.expectNoViolation()
    }

    @Test("a node with 10 % loss is named, held back, and gives up the lead", arguments: [false, true], Seeds.first(3))
    func loss(_ ofLeader: Bool, _ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3, seed: seed)
        let first = try network.leader()
        let victim = try #require(network.hosts.first { ($0 == first) == ofLeader })
        network.apply(.conditionsAt(victim, LinkConditions(loss: 0.1)))
        network.run(for: .seconds(ofLeader ? 100 : 30))
        let (leader, before) = (try network.leader(), transitions(network))
        for _ in 0..<30 {
            network.run(for: .seconds(1))
            try #require(blamed(network) == [victim], network.report)
            try #require(serving(network, leader) == network.hosts.filter { $0 != victim })
        }
        network.apply(.conditionsAt(victim, nil))
        network.run(for: .seconds(30))
        #expect(blamed(network).isEmpty && serving(network, leader) == network.hosts && transitions(network) == before)
    }

    @Test("a node that flaps is named and held back until it has been stable", arguments: [300, 4000])
    func flapping(_ milliseconds: Int) throws {
        var network = NodeNetwork.ofNodes(3)
        let leader = try network.leader()
        let victim = try #require(network.hosts.first { $0 != leader })
        for round in 1...6 {
            network.apply(.partition([[victim], network.hosts.filter { $0 != victim }]))
            network.run(for: .milliseconds(milliseconds))
            network.apply(.heal)
            network.run(for: .seconds(10))
            #expect(blamed(network) == (round < 4 ? [] : [victim]), network.report)
            #expect(serving(network, leader).contains(victim) == (round < 4), network.report)
        }
        network.run(for: .seconds(55))
        #expect(blamed(network).isEmpty && serving(network, leader) == network.hosts, network.report)
    }

    @Test("power cuts, restarts and stalls blame no link, and slow no takeover", arguments: 0..<5)
    func otherFaults(_ kind: Int) throws {
        var network = NodeNetwork.ofNodes(2)
        let id = HostID(1 - (try network.leader().index))
        let start = Fault.start(id, keepingDisk: true)
        let faults: [(Fault, Fault)] = [
            (.powerOff(id), start), (.stop(id), start), (.crash(id), start), (.hang(id), .resume(id)),
            (.slow(id, maxStall: .milliseconds(300)), .endSlow(id)),
        ]
        for _ in 0..<12 {
            network.apply(faults[kind].0)
            network.run(for: .milliseconds(700))
            network.apply(faults[kind].1)
            network.run(for: .seconds(3))
            try #require(blamed(network).isEmpty, network.report)
        }
        // Two intervals and the skew.
        #expect(try takeOver(&network) <= .milliseconds(53), network.report)
    }

    @Test("one slow link doesn't slow a takeover between the others", arguments: 0..<2)
    func oneSlowLink(_ index: Int) throws {
        var network = NodeNetwork.ofNodes(3)
        let leader = try network.leader()
        let backups = network.hosts.filter { $0 != leader }
        setOnWiFi(backups[index], in: &network)
        network.apply(.conditionsAt(backups[index], Self.jittery))
        network.run(for: .seconds(15))
        #expect(try takeOver(&network) <= .milliseconds(37))
        network.run(for: .seconds(2))
        #expect(network.activeHosts == [backups[1 - index]], network.report)
    }

    @Test("a set interval alone decides the takeover, also on Wi-Fi")
    func setInterval() throws {
        var network = NodeNetwork.ofNodes(2, interval: 1)
        for id in network.hosts { setOnWiFi(id, in: &network) }
        network.run(for: .seconds(3))
        #expect(try takeOver(&network) <= .milliseconds(37), network.report)
    }

    @Test("with jitter, only one backup claims after a crash", arguments: Seeds.first(3))
    func crash(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3, seed: seed)
        network.apply(.conditions(Self.jittery))
        network.run(for: .seconds(15))
        network.apply(.crash(try network.leader()))
        for _ in 0..<1000 {
            network.run(for: .milliseconds(1))
            try #require(network.activeHosts.count <= 1, network.report)
        }
        #expect(network.activeHosts.count == 1, network.report)
    }

    @Test("a link that keeps pausing soon causes no takeover and no blame", arguments: [false, true])
    func pauses(_ isWiFi: Bool) throws {
        var network = NodeNetwork.ofNodes(2)
        for id in network.hosts where isWiFi { setOnWiFi(id, in: &network) }
        for round in 0..<8 {
            network.run(for: .seconds(6))
            let leader = try network.leader()
            network.apply(.partition(network.hosts.map { [$0] }))
            network.run(for: .milliseconds(isWiFi ? 200 : 80))
            if round >= 3 {
                #expect(network.activeHosts == [leader] && serving(network, leader) == network.hosts, network.report)
                #expect(blamed(network).isEmpty, network.report)
            }
            network.apply(.heal)
        }
    }

    @Test("two lossy nodes on Wi-Fi are held back, and the wired leader is not blamed")
    func twoWeakNodes() throws {
        var network = NodeNetwork.ofNodes(3)
        let leader = try network.leader()
        let weak = network.hosts.filter { $0 != leader }
        for id in weak {
            setOnWiFi(id, in: &network)
            network.apply(.conditionsAt(id, LinkConditions(loss: 0.1)))
        }
        network.run(for: .seconds(45))
        #expect(blamed(network) == weak && serving(network, leader) == [leader], network.report)
    }

    @Test("a leader on Wi-Fi doesn't hand over to a lossy cable")
    func lossyCable() throws {
        var network = NodeNetwork.ofNodes(3)
        let leader = try network.leader()
        let wired = try #require(network.hosts.first { $0 != leader })
        for id in network.hosts where id != wired { setOnWiFi(id, in: &network) }
        network.run(for: .seconds(1))
        network.apply(.conditionsAt(wired, LinkConditions(loss: 0.1)))
        network.run(for: .seconds(45))
        #expect(network.activeHosts == [leader], network.report)
    }

    @Test("cuts of different nodes don't add up, and slow no takeover")
    func alternatingCuts() throws {
        var network = NodeNetwork.ofNodes(3)
        for round in 0..<6 {
            let victim = HostID(round % 2)
            network.apply(.partition([[victim], network.hosts.filter { $0 != victim }]))
            network.run(for: .seconds(2))
            network.apply(.heal)
            network.run(for: .seconds(12))
            let leader = try network.leader()
            try #require(blamed(network).isEmpty && serving(network, leader) == network.hosts, network.report)
        }
        #expect(try takeOver(&network) <= .milliseconds(37), network.report)
    }
}
