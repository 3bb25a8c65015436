import NodeCore
import Testing
import VRRP
import Wire

@testable import Simulator

@Suite("Nodes on Wi-Fi next to wired ones")
struct WiFiScenarios {
    /// Host 0 is on Wi-Fi and holds all addresses. The others are wired, and have just started.
    private func network(priorities: [UInt8] = [100, 100, 100], addresses: Int = 1) -> NodeNetwork {
        let floating = (0..<addresses).map {
            FloatingAddress(ip: .v4(0x0A00_00C8 + UInt32($0)), virtualRouterID: UInt8(51 + $0))
        }
        var network = NodeNetwork(seed: 7, hosts: priorities.count, floatingAddresses: floating.map(\.ip)) { boot in
            let cluster = ClusterSettings(
                sealingKeys: SealingKeys(sampleKey()), floating: floating, priority: priorities[boot.id.index],
                interval: 20)
            return NodeHost(boot, cluster)
        }
        network.checkers = [OneActivePerPartition(bound: .seconds(4)), NoBlackHole(bound: NodeBounds.neighbourUpdate)]
        network.apply(.start(HostID(0), keepingDisk: true))
        setOnWiFi(true, HostID(0), in: &network)
        network.run(for: .seconds(3))
        network.startAll()
        return network
    }

    private func setOnWiFi(_ isOnWiFi: Bool, _ id: HostID, in network: inout NodeNetwork) {
        network.withHost(id) { host, now in host.execute(host.node.setOnWiFi(isOnWiFi, at: now), at: now) }
    }

    /// How often host 0 has changed its state, for each address.
    private func transitions(_ network: NodeNetwork) -> [UInt64]? {
        network.snapshot(of: HostID(0))?.floatingAddresses.map(\.transitionCount)
    }

    @Test("a leader on Wi-Fi hands over after half a minute, also when it got the address by a resignation")
    func handover() {
        var network = network(priorities: [100, 100])
        for _ in 0..<2 {
            network.run(for: .seconds(28))
            #expect(network.activeHosts == [HostID(0)], network.report)
            network.run(for: .seconds(10))
            #expect(network.activeHosts == [HostID(1)], network.report)
            network.withHost(HostID(1)) { host, now in host.execute(host.node.resign(at: now) ?? [], at: now) }
        }
        network.expectNoViolation()
    }

    @Test("with preemption and default priorities, a cable leads too")
    func preemption() {
        var network = network(priorities: [100, 100])
        for id in network.hosts {
            network.withHost(id) { host, now in
                var settings = host.node.liveSettings
                settings.preempt = true
                return host.reconfigure(settings, at: now)
            }
        }
        network.run(for: .seconds(10))
        #expect(network.activeHosts == [HostID(1)], network.report)
    }

    @Test("a leader on Wi-Fi keeps the address while a drill wants it there")
    func drill() {
        var network = network(priorities: [100, 100])
        for _ in 0..<45 {
            network.withHost(HostID(0)) { host, now in
                let own = host.node.snapshot.session.node
                return host.execute(host.node.resign(.v4(0x0A00_00C8), to: own, at: now), at: now)
            }
            network.run(for: .seconds(1))
        }
        #expect(network.activeHosts == [HostID(0)], network.report)
        network.run(for: .seconds(35))
        #expect(network.activeHosts == [HostID(1)], network.report)
    }

    @Test("several addresses end up spread over the wired nodes, and stay there")
    func severalAddresses() {
        var network = network(addresses: 4)
        network.run(for: .seconds(55))
        let before = transitions(network)
        network.run(for: .seconds(60))
        let loads = network.hosts.map { id in network.snapshot(of: id)?.floatingAddresses.count { $0.state == .active }
        }
        #expect(loads == [0, 2, 2] && transitions(network) == before, network.report)
        network.expectNoViolation()
    }

    @Test("a node with a flapping cable gets no address, and delays no other node", arguments: [2, 3])
    func flapping(_ hosts: Int) {
        var network = network(priorities: Array(repeating: 100, count: hosts))
        for step in 0..<18 {
            setOnWiFi(step % 2 == 0, HostID(1), in: &network)
            network.run(for: .seconds(3))
        }
        #expect(network.activeHosts == [HostID(hosts == 2 ? 0 : 2)], network.report)
    }

    @Test(
        "priorities that the owner has set keep the leader",
        arguments: [[50, 100], [100, 50], [100, 100, 150]] as [[UInt8]])
    func ownPriorities(_ priorities: [UInt8]) {
        var network = network(priorities: priorities)
        network.run(for: .seconds(45))
        #expect(network.activeHosts == [HostID(0)], network.report)
    }

    @Test("the only wired backup takes over, as early as the first of several would", arguments: 0..<3)
    func takeover(_ wired: Int) throws {
        func takeOver(usesWiFi: Bool) throws -> Duration {
            var network = NodeNetwork.ofNodes(4)
            let leader = try network.leader()
            let backups = network.hosts.filter { $0 != leader }
            for id in backups { setOnWiFi(usesWiFi && id != backups[wired], id, in: &network) }
            network.run(for: .seconds(3))
            network.apply(.powerOff(leader))
            let start = network.now
            for _ in 0..<1000 where network.activeHosts.isEmpty { network.run(for: .milliseconds(1)) }
            if usesWiFi { #expect(network.activeHosts == [backups[wired]], network.report) }
            return start.duration(to: network.now)
        }
        let (mixed, allWired) = (try takeOver(usesWiFi: true), try takeOver(usesWiFi: false))
        #expect(mixed <= allWired + .milliseconds(1))
    }
}
