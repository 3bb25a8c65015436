import Balancing
import NodeCore
import Testing
import Wire

@testable import Simulator

@Suite("A node that was cut off returns")
struct IsolationScenarios {
    /// Cuts off the host with the highest node ID, which wins an election between equal priorities.
    private func isolate(in network: inout NodeNetwork) throws -> (victim: HostID, others: [HostID]) {
        let ids = try network.hosts.map { try #require(network.programs[$0.index]).node.session.node }
        let victim = try #require(network.hosts.max { ids[$0.index] < ids[$1.index] })
        let others = network.hosts.filter { $0 != victim }
        network.apply(.partition([[victim], others]))
        return (victim, others)
    }

    private func priority(of host: HostID, in network: NodeNetwork) -> UInt8? {
        network.snapshot(of: host)?.floatingAddresses.first?.priority
    }

    // No duration ends just before one of the victim's periodic announcements.
    @Test("clients stay with the others' leader", arguments: [600, 900, 1500, 3500, 12500], Seeds.first(6))
    func returns(_ milliseconds: Int, _ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3 + Int(seed) % 3, seed: seed)
        let (victim, others) = try isolate(in: &network)
        network.run(for: .milliseconds(milliseconds))
        let leader = try #require(network.activeHosts.first { $0 != victim })
        network.apply(.heal)
        for _ in 0..<2000 {
            network.run(for: .milliseconds(1))
            let ring = network.sharePlan(of: leader)?.members.map(\.address.ipv4) ?? []
            try #require(others.allSatisfy { ring.contains($0.address.ip) }, network.report)
            try #require(others.allSatisfy { network.neighbour(of: $0, for: sampleAddress) != victim }, network.report)
        }
        #expect(network.activeHosts == [leader], network.report)
        network.expectNoViolation()
    }

    @Test("one that has started behind a blocked port steps down too", arguments: 1...3)
    func startsIsolated(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3, seed: seed)
        network.run(for: .seconds(10))
        let (victim, _) = try isolate(in: &network)
        network.apply(.powerOff(victim))
        network.apply(.start(victim, keepingDisk: true))
        network.run(for: .seconds(30))
        try #require(network.activeHosts.count == 2)
        network.apply(.heal)
        network.run(for: .seconds(5))
        #expect(network.activeHosts.count == 1 && network.activeHosts != [victim], network.report)
        network.expectNoViolation()
    }

    @Test("the last of three has a lower priority until a peer is back, but not the last of two", arguments: [2, 3])
    func penaltyEnds(_ count: Int) throws {
        var network = NodeNetwork.ofNodes(count)
        let leader = try network.leader()
        let others = network.hosts.filter { $0 != leader }
        for other in others { network.apply(.powerOff(other)) }
        network.run(for: .seconds(5))
        #expect(priority(of: leader, in: network) == (count == 3 ? 99 : 100))
        network.apply(.start(others[0], keepingDisk: true))
        network.run(for: .seconds(10))
        #expect(priority(of: leader, in: network) == 100)
        #expect(network.activeHosts == [leader], network.report)
        network.expectNoViolation()
    }
}
