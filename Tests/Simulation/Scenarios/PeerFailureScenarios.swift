import Balancing
import Membership
import NodeCore
import Testing
import Wire

@testable import Simulator

@Suite("Any node fails, and its clients are told")
struct PeerFailureScenarios {
    private static let connection = ClientConnection(
        server: SocketAddress(ip: sampleAddress, port: 80), client: SocketAddress(ip: .v4(0x0A00_00C8), port: 50000))

    /// A settled cluster, and the host that has `connection`.
    private func cluster(_ count: Int = 3, seed: UInt64 = 7, ofLeader: Bool) throws -> (NodeNetwork, HostID) {
        var network = NodeNetwork.ofNodes(count, seed: seed)
        let leader = try network.leader()
        let victim = ofLeader ? leader : try #require(network.hosts.first { $0 != leader })
        network.withHost(victim) { host, now in
            host.execute(host.node.reportConnections(ConnectionPage.pages(of: [Self.connection]), at: now), at: now)
        }
        network.run(for: .milliseconds(1000 + seed))
        return (network, victim)
    }

    private func member(_ id: HostID, in network: NodeNetwork, of host: HostID) -> SharePlan.Member? {
        network.sharePlan(of: host)?.members.first { $0.address.ipv4 == id.address.ip }
    }

    /// Whether a host other than `victim` is the leader, and sends no new connection to it.
    private func isAvoided(_ victim: HostID, in network: NodeNetwork) -> Bool {
        network.activeHosts.contains { $0 != victim && (member(victim, in: network, of: $0)?.weight ?? 0) == 0 }
    }

    private func tickles(_ network: NodeNetwork) -> [ClientConnection] {
        network.programs.flatMap { $0?.forwarder.tickled ?? [] }
    }

    @Test(
        "after a power cut it is avoided in 40 ms, and its clients are tickled in 180", arguments: [false, true],
        Seeds.first(20)
    )
    func powerCut(_ ofLeader: Bool, _ seed: UInt64) throws {
        var (network, victim) = try cluster(2 + Int(seed) % 3, seed: seed, ofLeader: ofLeader)
        network.apply(.powerOff(victim))
        network.run(for: .milliseconds(40))
        #expect(isAvoided(victim, in: network), network.report)
        network.run(for: .milliseconds(70))
        #expect(tickles(network).isEmpty)
        network.run(for: .milliseconds(70))
        #expect(tickles(network) == [Self.connection], network.report)
        #expect(network.hosts.allSatisfy { $0 == victim || member(victim, in: network, of: $0) == nil })
        network.run(for: .seconds(20))
        #expect(tickles(network).count == 3)
        network.expectNoViolation()
    }

    @Test("its SYNs are replayed before the plan changes, also if gossip suspects it first")
    func replayPrecedesPlan() throws {
        var suspectedFirst = 0
        for seed: UInt64 in 1...30 {
            // At 150 ms, the monitor and gossip need about equally long.
            var network = NodeNetwork.ofNodes(3, seed: seed, interval: 15)
            let leader = try network.leader()
            let victim = try #require(network.hosts.first { $0 != leader })
            network.run(for: .milliseconds(1000 + 20 * seed))
            network.apply(.powerOff(victim))
            for _ in 0..<1000 where !isAvoided(victim, in: network) { network.run(for: .milliseconds(1)) }
            if network.state(of: victim, seenBy: leader) == [.suspect] { suspectedFirst += 1 }
            #expect(
                network.programs[leader.index]?.forwarder.rescuedPeers.map(\.ipv4) == [victim.address.ip],
                network.report)
        }
        #expect(suspectedFirst > 0)
    }

    @Test("after a crash it is avoided in 4 ms, and nobody is tickled", arguments: [false, true])
    func crash(_ ofLeader: Bool) throws {
        var (network, victim) = try cluster(ofLeader: ofLeader)
        network.apply(.crash(victim))
        network.run(for: .milliseconds(4))
        #expect(isAvoided(victim, in: network), network.report)
        network.run(for: .seconds(10))
        #expect(tickles(network).isEmpty)
        network.expectNoViolation()
    }

    @Test("a hung one keeps its connections until its kernel stops answering", arguments: [false, true])
    func hang(_ ofLeader: Bool) throws {
        var (network, victim) = try cluster(ofLeader: ofLeader)
        network.apply(.hang(victim))
        network.run(for: .milliseconds(110))
        #expect(isAvoided(victim, in: network), network.report)
        for _ in 0..<400 {
            network.run(for: .milliseconds(100))
            try #require(network.hosts.allSatisfy { member(victim, in: network, of: $0)?.isDaemonDown == false })
        }
        #expect(tickles(network).isEmpty)
        network.apply(.powerOff(victim))
        network.run(for: .milliseconds(250))
        #expect(tickles(network) == [Self.connection], network.report)
    }

    @Test("a hung one stays in every ring while the leader fails", arguments: [false, true], Seeds.first(5))
    func hangAndTakeover(_ losesPower: Bool, _ seed: UInt64) throws {
        var (network, victim) = try cluster(4, seed: seed, ofLeader: false)
        let leader = try network.leader()
        let survivors = network.hosts.filter { $0 != leader }
        network.apply(.hang(victim))
        network.run(for: .seconds(3))
        network.apply(losesPower ? .powerOff(leader) : .crash(leader))
        for _ in 0..<20000 {
            network.run(for: .microseconds(100))
            try #require(
                survivors.allSatisfy { member(victim, in: network, of: $0)?.isDaemonDown == false }, network.report)
        }
        #expect(tickles(network).isEmpty)
    }

    @Test(
        "a hung one that wakes up stays in every ring, whatever the interval", arguments: [2, 100] as [UInt16],
        Seeds.first(5))
    func wake(_ interval: UInt16, _ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3, seed: seed, interval: interval)
        network.checkers = []
        network.run(for: .seconds(10))
        let leader = try network.leader()
        let victim = try #require(network.hosts.first { $0 != leader })
        for fault in [Fault.hang(victim), .resume(victim)] {
            network.apply(fault)
            for _ in 0..<4000 {
                network.run(for: .milliseconds(1))
                try #require(
                    network.hosts.allSatisfy { member(victim, in: network, of: $0)?.isDaemonDown == false },
                    network.report)
            }
        }
    }

    @Test("an outage of 100 ms resets nothing", arguments: [false, true], Seeds.first(20))
    func shortOutage(_ ofLeader: Bool, _ seed: UInt64) throws {
        var (network, victim) = try cluster(seed: seed, ofLeader: ofLeader)
        network.apply(.partition([[victim], network.hosts.filter { $0 != victim }]))
        network.run(for: .milliseconds(100))
        network.apply(.heal)
        for _ in 0..<200 {
            network.run(for: .milliseconds(10))
            try #require(network.hosts.allSatisfy { network.sharePlan(of: $0)?.ring.count == 3 }, network.report)
        }
        #expect(tickles(network).isEmpty)
    }

    @Test("a node that is cut off doesn't take all others for lost before gossip does", arguments: [false, true])
    func isolated(_ ofLeader: Bool) throws {
        var (network, victim) = try cluster(ofLeader: ofLeader)
        network.apply(.partition([[victim], network.hosts.filter { $0 != victim }]))
        network.run(for: .milliseconds(400))
        #expect(network.sharePlan(of: victim)?.ring.count == 3)
        #expect(tickles(network) == [Self.connection])
    }

    @Test("a lossy network tickles nobody", arguments: 1...3)
    func lossy(_ seed: UInt64) throws {
        var (network, _) = try cluster(seed: seed, ofLeader: false)
        network.apply(.conditions(.rough))
        network.run(for: .seconds(60))
        #expect(tickles(network).isEmpty, network.report)
    }
}
