import ClusterState
import Testing
import Wire

@testable import NodeCore

@Suite("In service and out of it")
struct NodeLifecycleTests {
    private static let here = Bench.session.node

    /// A node that starts with these shared records on its disk, and this beside them.
    private func started(kept: [UInt8]?, wasDraining: Bool) -> Bench {
        var configuration = Node.Configuration(
            name: "node", httpPort: 80, sealingKeys: SealingKeys(Bench.key), floatingAddresses: [Bench.floating])
        configuration.storedSiteState = kept
        var bench = Bench(configuration: configuration)
        bench.call { node, now in node.restoreDraining(wasDraining, at: now) }
        return bench
    }

    /// What a node's disk has of what all share, after a person has said this.
    private func kept(after draining: Bool?) -> [UInt8] {
        var bench = started(kept: nil, wasDraining: false)
        for word in draining.map({ [!$0, $0] }) ?? [] { bench.call { node, now in node.setDraining(word, at: now) } }
        return bench.node.storedSiteState
    }

    @Test("what an earlier version has left on the disk counts, as long as nobody has said anything since")
    func earlierVersion() {
        #expect(started(kept: nil, wasDraining: true).snapshot.isDraining)
        #expect(started(kept: kept(after: nil), wasDraining: true).snapshot.isDraining)
        #expect(!started(kept: nil, wasDraining: false).snapshot.isDraining)
    }

    @Test(
        "what an earlier version was told after this one had run is a later word than the record",
        arguments: [true, false])
    func laterWord(_ draining: Bool) {
        let bench = started(kept: kept(after: !draining), wasDraining: draining)
        #expect(bench.snapshot.isDraining == draining)
        #expect(bench.node.records[.drain(of: Self.here)]?.isDrained == draining)
    }

    @Test("the disk is to have the node's own word before the record that says the same")
    func order() throws {
        var bench = started(kept: nil, wasDraining: false)
        _ = bench.take()
        bench.call { node, now in node.setDraining(true, at: now) }
        let actions = bench.take()
        let told = try #require(actions.firstIndex { if case .log(.draining(true)) = $0 { true } else { false } })
        let stored = try #require(actions.firstIndex { if case .storeSite = $0 { true } else { false } })
        #expect(told < stored)
    }
}
