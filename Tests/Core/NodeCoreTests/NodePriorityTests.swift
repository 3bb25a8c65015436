import Testing
import VRRP

@testable import NodeCore

@Suite("Priority")
struct NodePriorityTests {
    @Test("a loss is taken from the configured priority, at least 1 is left, and it comes back")
    func loses() {
        var bench = Bench()
        for (loss, priority) in [(UInt8(30), UInt8(70)), (0, 100), (255, 1), (100, 1), (99, 1), (98, 2)] {
            bench.call { node, now in node.setPriorityPenalty(loss, at: now) }
            #expect(bench.snapshot.floatingAddresses.first?.priority == priority)
        }
    }

    private static func health(isLastResort: Bool) -> Health {
        Health([], needsAttention: isLastResort, isLastResort: isLastResort)
    }

    @Test("a leader that lacks its data has the lowest priority, and hands over to a node that has its own")
    func isLastResort() throws {
        var bench = Bench(peers: [1])
        bench.run(for: .seconds(2))
        bench.call { node, now in node.update(health: Self.health(isLastResort: true), release: 1, at: now) }
        #expect(bench.snapshot.floatingAddresses.first?.priority == 1)
        #expect(bench.state == .active)
        bench.run(for: .seconds(6))
        #expect(bench.peers[0].heard.contains([0x22, 51, 4, 10, 0, 0, 250]), "the other is asked to take over")
        try bench.advertise(100)
        #expect(bench.state == .backup)
        bench.call { node, now in node.update(health: Self.health(isLastResort: false), release: 1, at: now) }
        #expect(bench.snapshot.floatingAddresses.first?.priority == 100)
    }

    @Test("alone it leads on")
    func isLastResortAlone() {
        var bench = Bench()
        bench.run(for: .seconds(2))
        bench.call { node, now in node.update(health: Self.health(isLastResort: true), release: 1, at: now) }
        bench.run(for: .seconds(20))
        #expect(bench.state == .active)
    }
}
