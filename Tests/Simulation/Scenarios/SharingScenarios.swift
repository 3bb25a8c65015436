import Balancing
import NodeCore
import Testing
import Wire

@testable import Simulator

@Suite("All nodes answer for the address that one holds")
struct SharingScenarios {
    /// The hosts that the leader leads new connections to.
    private func takers(_ network: NodeNetwork) throws -> [HostID] {
        let plan = try #require(network.sharePlan(of: try network.leader()))
        return plan.members.filter { $0.weight > 0 }.compactMap { $0.address.ipv4.flatMap(HostID.init(ip:)) }
            .sorted()
    }

    private func others(_ network: NodeNetwork) throws -> [HostID] {
        let leader = try network.leader()
        return network.hosts.filter { $0 != leader }
    }

    @Test("a host that hangs or loses its power gets no new connections 300 ms later", arguments: [true, false])
    func silence(_ hangs: Bool) throws {
        var network = NodeNetwork.ofNodes(4)
        #expect(try takers(network) == network.hosts)
        let gone = try #require(try others(network).first)
        network.apply(hangs ? .hang(gone) : .powerOff(gone))
        network.run(for: .milliseconds(300))
        #expect(try takers(network) == network.hosts.filter { $0 != gone }, network.report)
        network.apply(hangs ? .resume(gone) : .start(gone, keepingDisk: true))
        network.run(for: .seconds(5))
        #expect(try takers(network) == network.hosts, network.report)
        network.expectNoViolation()
    }

    @Test("whoever takes over leads nothing to the one that is gone")
    func successor() throws {
        var network = NodeNetwork.ofNodes(4)
        let former = try network.leader()
        network.apply(.powerOff(former))
        while network.activeHosts.isEmpty { network.run(for: .milliseconds(1)) }
        #expect(try takers(network) == network.hosts.filter { $0 != former }, network.report)
        network.run(for: .seconds(3))
        network.expectNoViolation()
    }

    @Test("a host that joins takes no connection from the others", arguments: Seeds.first(20))
    func joining(_ seed: UInt64) throws {
        var network = NodeNetwork.ofNodes(4, seed: seed)
        let last = try #require(try others(network).last)
        network.apply(.powerOff(last))
        network.run(for: .seconds(5))
        // Not even for a moment: a packet that gets to the wrong host ends its connection.
        network.checkers = [ConnectionsFindTheirOwner(newBound: .zero, establishedBound: .zero)]
        network.apply(.start(last, keepingDisk: true))
        network.run(for: .seconds(5))
        #expect(try takers(network) == network.hosts, network.report)
        network.expectNoViolation()
    }

    @Test("one that is taken out of service gets no new connections, and keeps those that it has")
    func draining() throws {
        var network = NodeNetwork.ofNodes(3)
        let out = try #require(try others(network).first)
        network.withHost(out) { host, now in host.setDraining(true, at: now) }
        network.run(for: .milliseconds(50))
        #expect(try takers(network) == network.hosts.filter { $0 != out }, network.report)
        #expect(try #require(network.sharePlan(of: try network.leader())).members.count == 3)
        network.run(for: .seconds(20))
        network.expectNoViolation()
    }

    @Test("where the network drops what a host sends from the address, it answers while it holds it, and no longer")
    func refusal() throws {
        var network = NodeNetwork.ofNodes(3) { $0 == HostID(1) ? .dropsSharedAddressPackets : nil }
        network.run(for: .seconds(5))
        let cutOff = HostID(1)
        if try network.leader() == cutOff {
            network.withHost(cutOff) { host, now in host.execute(host.node.resign(at: now) ?? [], at: now) }
        }
        network.run(for: .seconds(5))
        #expect(try takers(network) == [HostID(0), HostID(2)], network.report)
        #expect(network.snapshot(of: cutOff)?.sharing?.isBlocked == true)
        #expect(network.snapshot(of: HostID(0))?.sharing?.isBlocked == false)
        network.expectNoViolation()
    }
}
