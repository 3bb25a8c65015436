import Membership
import NodeCore
import Testing
import Wire

@testable import Simulator

extension SimulatedNetwork where Host == NodeHost {
    fileprivate mutating func setLoad(_ load: DrainReporter.Load, on id: HostID) {
        withHost(id) { host, _ in
            host.drain?.load = load
            return []
        }
    }

    fileprivate func isBusy(_ id: HostID) -> Bool? { programs[id.index]?.node.isBusy }

    /// The peers that have been told that this host may still have clients.
    fileprivate func peersSeeingBusy(_ id: HostID) -> [HostID] {
        guard let node = programs[id.index]?.node.session.node else { return [] }
        return peers(of: id).filter { snapshot(of: $0)?.sharing?.busyNodes.contains(node) == true }
    }

    fileprivate func peers(of id: HostID) -> [HostID] { hosts.filter { $0 != id } }

    fileprivate var holders: [HostID] { hosts.filter { holds($0, sampleAddress) } }
}

@Suite("A drain or a graceful stop finishes when the clients have")
struct DrainScenarios {
    private static let timeout = Duration.seconds(4)

    private func cluster(of count: Int = 3, seed: UInt64 = 7) -> NodeNetwork {
        NodeNetwork.ofNodes(count, seed: seed, drainTimeout: Self.timeout)
    }

    @Test("a drained leader hands over at once, and is busy until its last request ends", arguments: Seeds.firstHalf)
    func drain(_ seed: UInt64) throws {
        var network = cluster(seed: seed)
        let leader = try network.leader()
        network.setLoad(.init(requests: 2), on: leader)
        network.apply(.intervene(.drain, leader))
        network.run(for: .milliseconds(200))
        #expect(network.holders.count == 1 && network.holders != [leader], network.report)
        network.run(for: .seconds(2))
        #expect(network.peersSeeingBusy(leader) == network.peers(of: leader), network.report)
        network.setLoad(.init(), on: leader)
        network.run(for: .milliseconds(300))
        #expect(network.isBusy(leader) == false && network.peersSeeingBusy(leader).isEmpty, network.report)
        network.expectOneCluster()
    }

    @Test("a host that is resumed during or after a drain is busy, and can lead again", arguments: [0, 2])
    func resume(requests: Int) throws {
        var network = cluster()
        let leader = try network.leader()
        network.setLoad(.init(requests: requests), on: leader)
        network.apply(.intervene(.drain, leader))
        network.run(for: .seconds(1))
        #expect(network.isBusy(leader) == (requests > 0), network.report)
        network.apply(.intervene(.resume, leader))
        network.setLoad(.init(), on: leader)
        network.run(for: .seconds(1))
        #expect(network.peersSeeingBusy(leader) == network.peers(of: leader), network.report)
        for id in network.peers(of: leader) { network.apply(.intervene(.drain, id)) }
        network.run(for: .seconds(1))
        #expect(network.holders == [leader], network.report)
        network.expectOneCluster()
    }

    @Test("the last host in service finishes its drain although nobody takes the address", arguments: [1, 3])
    func drainOfLastHost(hosts: Int) throws {
        var network = cluster(of: hosts)
        let last = try network.leader()
        for id in network.peers(of: last) { network.apply(.intervene(.drain, id)) }
        network.run(for: .seconds(1))
        network.setLoad(.init(requests: 1), on: last)
        network.apply(.intervene(.drain, last))
        network.run(for: .seconds(2))
        #expect(network.holders.isEmpty && network.isBusy(last) == true, network.report)
        network.setLoad(.init(), on: last)
        network.run(for: .seconds(1))
        #expect(network.isBusy(last) == false, network.report)
        network.expectNoViolation()
    }

    @Test(
        "an idle leader exits only after the address has moved and clients could learn of it",
        arguments: Seeds.firstHalf)
    func idleStop(_ seed: UInt64) throws {
        var network = cluster(seed: seed)
        let leader = try network.leader()
        network.apply(.stop(leader))
        network.run(for: Node.minDrainDuration - .milliseconds(1))
        #expect(network.processState(of: leader) == .running, network.report)
        #expect(network.holders.count == 1 && network.holders != [leader], network.report)
        network.run(for: .milliseconds(300))
        #expect(network.processState(of: leader) == .dead, network.report)
        network.expectNoViolation()
    }

    @Test(
        "a stopping leader stays a member until its connections and tunnels have ended",
        arguments: [DrainReporter.Load(connections: 2), DrainReporter.Load(tunnels: 1)])
    func stop(load: DrainReporter.Load) throws {
        var network = cluster()
        let leader = try network.leader()
        network.setLoad(load, on: leader)
        network.apply(.stop(leader))
        network.run(for: .seconds(2))
        #expect(network.processState(of: leader) == .running && network.holders != [leader], network.report)
        network.expectOneCluster()
        network.setLoad(.init(), on: leader)
        network.run(for: .milliseconds(300))
        #expect(network.processState(of: leader) == .dead, network.report)
        expectLeft(leader, &network)
    }

    @Test(
        "a stop ends at the drain timeout if connections remain or can't be counted",
        arguments: [DrainReporter.Load(connections: 1), DrainReporter.Load(connections: nil)])
    func stopTimeout(load: DrainReporter.Load) throws {
        var network = cluster()
        let leader = try network.leader()
        network.setLoad(load, on: leader)
        network.apply(.stop(leader))
        network.run(for: Self.timeout)
        #expect(network.processState(of: leader) == .running, network.report)
        network.run(for: .milliseconds(300))
        #expect(network.processState(of: leader) == .dead, network.report)
        expectLeft(leader, &network)
    }

    @Test("the only host stops at once, because no peer forwards connections to it")
    func stopOfOnlyHost() throws {
        var network = cluster(of: 1)
        let only = try network.leader()
        network.setLoad(.init(connections: 2), on: only)
        network.apply(.stop(only))
        #expect(network.processState(of: only) == .dead && network.holders.isEmpty, network.report)
        network.expectNoViolation()
    }

    /// Expects that the peers see a clean exit instead of a crash, and that one of them holds the address.
    private func expectLeft(_ id: HostID, _ network: inout NodeNetwork, _ location: SourceLocation = #_sourceLocation) {
        network.run(for: .seconds(2))
        for peer in network.peers(of: id) {
            #expect(network.state(of: id, seenBy: peer) == [.left], network.report, sourceLocation: location)
        }
        #expect(network.holders.count == 1, network.report, sourceLocation: location)
        network.expectNoViolation(location)
    }
}
