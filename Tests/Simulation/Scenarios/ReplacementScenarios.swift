import Membership
import NodeCore
import Testing
import Wire

@testable import Simulator

@Suite("Nodes that will not come back")
struct ReplacementScenarios {
    private static let well = ["leader", "member"]

    private static func identity(of id: HostID, in network: NodeNetwork) throws -> NodeID {
        try #require(network.snapshot(of: id)?.session.node)
    }

    /// Whether a node lists these hosts and nobody else, and its lights miss nobody.
    private static func expect(_ hosts: [HostID], onListOf id: HostID, in network: NodeNetwork) {
        let listed = network.snapshot(of: id)?.members.map(\.info.name).sorted()
        #expect(listed == hosts.map(\.description).sorted(), network.report)
        #expect(Self.well.contains(network.lights(of: id)), network.report)
    }

    @Test("a Pi with a new card takes its own place, also for one that was away meanwhile", arguments: Seeds.firstHalf)
    func newCard(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(4, seed: seed)
        let (pi, away) = (HostID(3), HostID(2))
        let former = try Self.identity(of: pi, in: network)
        network.apply(.powerOff(pi))
        network.run(for: .seconds(10))
        network.apply(.partition([[HostID(0), HostID(1), pi], [away]]))
        network.apply(.start(pi, keepingDisk: false))
        network.run(for: .seconds(10))
        network.apply(.heal)
        network.runUntilSettled()
        network.expectOneCluster()
        #expect(try Self.identity(of: pi, in: network) != former)
        for id in network.hosts { Self.expect(network.hosts, onListOf: id, in: network) }
    }

    @Test(
        "who is forgotten stays so, whoever was away, and is a member again when it is back", arguments: Seeds.firstHalf
    )
    func forgotten(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(4, seed: seed)
        let (gone, away) = (HostID(3), HostID(2))
        let rest = [HostID(0), HostID(1), away]
        let identity = try Self.identity(of: gone, in: network)
        network.apply(.powerOff(gone))
        network.run(for: .seconds(10))
        for id in rest { #expect(network.state(of: gone, seenBy: id) == [.dead], network.report) }
        network.apply(.partition([[HostID(0), HostID(1), gone], [away]]))
        network.withHost(HostID(0)) { host, now in host.forget(identity, at: now) }
        // Known peers are written once a minute at most.
        network.run(for: .seconds(70))
        // All that know it from one another begin anew; the one that was away goes on with what it knows.
        for id in rest.dropLast() { network.apply(.powerOff(id)) }
        for id in rest.dropLast() { network.apply(.start(id, keepingDisk: true)) }
        network.run(for: .seconds(5))
        #expect(network.state(of: gone, seenBy: away) == [.dead])
        network.apply(.heal)
        network.run(for: .seconds(60))
        for id in rest { Self.expect(rest, onListOf: id, in: network) }
        network.apply(.start(gone, keepingDisk: true))
        network.runUntilSettled()
        network.expectOneCluster()
        #expect(try Self.identity(of: gone, in: network) == identity)
    }

    @Test("a forgotten node that comes back gives up the address once at most", arguments: Seeds.firstHalf)
    func returnsWithoutFlapping(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(3, seed: seed)
        let gone = try network.leader()
        let (identity, rest) = (try Self.identity(of: gone, in: network), network.hosts.filter { $0 != gone })
        network.apply(.partition([rest, [gone]]))
        network.run(for: .seconds(10))
        network.withHost(rest[0]) { host, now in host.forget(identity, at: now) }
        network.run(for: .seconds(10))
        func transitions() -> Int {
            network.hosts.compactMap { network.snapshot(of: $0)?.floatingAddresses.first?.transitionCount }
                .reduce(0) { $0 + Int($1) }
        }
        let before = transitions()
        network.apply(.heal)
        network.runUntilSettled()
        network.expectOneCluster()
        #expect(transitions() == before + 1, network.report)
    }

    @Test("a node that only one side of a split has forgotten was never gone", arguments: Seeds.firstHalf)
    func beyondSplit(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(4, seed: seed)
        let identity = try Self.identity(of: HostID(3), in: network)
        network.apply(.partition([[HostID(0), HostID(1)], [HostID(2), HostID(3)]]))
        network.run(for: .seconds(10))
        network.withHost(HostID(0)) { host, now in host.forget(identity, at: now) }
        network.run(for: .seconds(5))
        #expect(network.state(of: HostID(3), seenBy: HostID(1)) == [], "both have forgotten it")
        network.apply(.heal)
        network.runUntilSettled()
        network.expectOneCluster()
        for id in network.hosts { Self.expect(network.hosts, onListOf: id, in: network) }
        #expect(try Self.identity(of: HostID(3), in: network) == identity)
    }
}
