import NodeCore
import Testing
import Wire

@testable import Simulator

extension SimulatedNetwork where Host == NodeHost {
    /// Whether this host knows that all running hosts have stored its records.
    fileprivate func hasReceipt(_ id: HostID) -> Bool {
        guard let progress = programs[id.index]?.node.replicationProgress else { return false }
        let running = hosts.count { processState(of: $0) == .running }
        return progress.receipt(for: [progress.digest]).stored.count == running
    }

    /// Changes a record, and returns the traffic per node beyond that of the same cluster without the change.
    fileprivate mutating func measureChange(on author: HostID) -> (datagrams: Int, bytes: Int) {
        var idle = self
        idle.run(for: .milliseconds(1500))
        apply(.intervene(.addToken(UInt64(now.nanoseconds)), author))
        run(for: .milliseconds(300))
        #expect(hosts.allSatisfy(hasReceipt), report)
        run(for: .milliseconds(1200))
        return (
            (counters.sent - idle.counters.sent) / hosts.count,
            (counters.sentBytes - idle.counters.sentBytes) / hosts.count
        )
    }
}

@Suite("A changed record costs each node the same, whatever the cluster's size")
struct RecordTrafficScenarios {
    /// Without a collector, each of two changes of the status takes two datagrams per peer.
    private static let maxDatagrams = 20

    private func cluster(of count: Int, seed: UInt64 = 7) -> NodeNetwork {
        var network = NodeNetwork.ofNodes(count, seed: seed, started: false)
        // If dozens start in the same millisecond, the simulator takes their first exchange for a livelock.
        for host in network.hosts {
            network.apply(.start(host, keepingDisk: false))
            network.run(for: .milliseconds(50))
        }
        network.runUntilSettled(for: .seconds(2))
        network.apply(.intervene(.addToken(1), HostID(0)))
        network.run(for: .seconds(2))
        return network
    }

    private func collector(of network: NodeNetwork) throws -> HostID {
        let nodes = network.hosts.compactMap { id in network.programs[id.index].map { (id, $0.node.session.node) } }
        return try #require(nodes.min { $0.1 < $1.1 }).0
    }

    private func expectLinearTraffic(nodes: Int) {
        var network = cluster(of: nodes)
        let traffic = network.measureChange(on: HostID(1))
        print("A changed record on \(nodes) nodes: \(traffic.datagrams) datagrams and \(traffic.bytes) bytes per node")
        #expect(traffic.datagrams <= Self.maxDatagrams && traffic.bytes <= 5000, network.report)
        network.expectNoViolation()
    }

    @Test(arguments: [3, 10]) func smallClusters(nodes: Int) { expectLinearTraffic(nodes: nodes) }

    @Test(arguments: [30, 100]) func largeClusters(nodes: Int) { expectLinearTraffic(nodes: nodes) }

    @Test("the others confirm a change if the collector is lost", arguments: Seeds.firstHalf)
    func lostCollector(_ seed: UInt64) throws {
        var network = cluster(of: 5, seed: seed)
        let collector = try collector(of: network)
        let others = network.hosts.filter { $0 != collector }
        network.apply(.intervene(.addToken(2), others[0]))
        network.apply(.powerOff(collector))
        network.run(for: .milliseconds(1200))
        #expect(others.allSatisfy(network.hasReceipt), network.report)
    }

    @Test("a node that can't hear the collector learns what the others have stored", arguments: Seeds.firstHalf)
    func unheardCollector(_ seed: UInt64) throws {
        var network = cluster(of: 5, seed: seed)
        let collector = try collector(of: network)
        let author = try #require(network.hosts.first { $0 != collector })
        network.apply(.cutOneWay(from: collector, to: author))
        for token: UInt64 in 2...4 {
            network.apply(.intervene(.addToken(token), author))
            network.run(for: .seconds(2))
            let progress = try #require(network.programs[author.index]).node.replicationProgress
            #expect(progress.receipt(for: [progress.digest]).stored.count >= 4, network.report)
        }
    }

    @Test("a full disk is reported, and the traffic is linear again once it has room", arguments: Seeds.firstHalf)
    func fullDisk(_ seed: UInt64) throws {
        var network = cluster(of: 6, seed: seed)
        network.apply(.intervene(.fillDisk, HostID(2)))
        network.apply(.intervene(.addToken(2), HostID(1)))
        network.run(for: .milliseconds(1200))
        for id in network.hosts {
            let progress = try #require(network.programs[id.index]).node.replicationProgress
            let receipt = progress.receipt(for: [progress.digest])
            #expect(receipt.isFinal && receipt.stored.count == 5 && receipt.failed.count == 1, network.report)
        }
        network.apply(.intervene(.emptyDisk, HostID(2)))
        network.run(for: .seconds(30))
        let traffic = network.measureChange(on: HostID(1))
        #expect(traffic.datagrams <= Self.maxDatagrams, network.report)
    }

    @Test("all know that all have the records after changes on a lossy network", arguments: Seeds.chosen)
    func loss(_ seed: UInt64) {
        var network = cluster(of: 5, seed: seed)
        network.apply(.conditions(LinkConditions(jitter: .milliseconds(30), loss: 0.2, duplication: 0.1)))
        for number in 2...12 {
            network.apply(.intervene(number % 3 == 0 ? .revokeToken : .addToken(UInt64(number)), HostID(number % 5)))
            network.run(for: .milliseconds(Int.random(in: 0...400, using: &network.random)))
        }
        network.apply(.conditions(.lan))
        network.run(for: .seconds(5))
        #expect(network.hosts.allSatisfy(network.hasReceipt), network.report)
    }
}
