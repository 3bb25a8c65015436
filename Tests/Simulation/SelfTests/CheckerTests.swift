import Balancing
import Publishing
import Testing
import Wire

@testable import Simulator

@Suite("Each checker bites")
struct CheckerTests {
    let first = HostID(0)
    let second = HostID(1)

    /// Two puppets that run, of which the first holds the address.
    func network(_ checker: any Checker) -> SimulatedNetwork<PuppetHost> {
        var network = SimulatedNetwork(seed: 1, hosts: 2, floatingAddresses: [sampleAddress]) { _ in PuppetHost() }
        network.startAll()
        network.withHost(first) { host, _ in
            host.claims = [sampleAddress]
            return [.claim(sampleAddress), .announce(sampleAddress)]
        }
        network.run(for: .milliseconds(1))
        network.checkers = [checker]
        network.run(for: .seconds(5))
        #expect(network.violations.isEmpty, network.report)
        return network
    }

    /// Whether the checker finds the fault, not before `bound` is over, and names the seed in its report.
    func bites(_ network: inout SimulatedNetwork<PuppetHost>, within bound: Duration, _ name: String) {
        let begin = network.now
        network.run(for: bound)
        #expect(network.violations.isEmpty, network.report)
        network.run(for: .milliseconds(200))
        #expect(network.violations.map(\.checker) == [name])
        #expect(network.violations.allSatisfy { begin.duration(to: $0.at) > bound })
        #expect(network.report.rawValue.contains("make scenarios SEED=1"))
    }

    @Test("two holders")
    func twoHolders() {
        var network = network(OneActivePerPartition(bound: .milliseconds(500)))
        network.withHost(second) { host, _ in
            host.claims = [sampleAddress]
            return [.claim(sampleAddress)]
        }
        bites(&network, within: .milliseconds(500), "OneActivePerPartition")
    }

    @Test("no holder")
    func noHolder() {
        var network = network(OneActivePerPartition(bound: .milliseconds(500)))
        network.withHost(first) { host, _ in
            host.claims = []
            return [.release(sampleAddress)]
        }
        bites(&network, within: .milliseconds(500), "OneActivePerPartition")
    }

    @Test("no holder, counted from an instant restart of the hosts")
    func noHolderAfterRestart() {
        var network = network(OneActivePerPartition(bound: .milliseconds(500)))
        network.withHost(first) { host, _ in
            host.claims = []
            return [.release(sampleAddress)]
        }
        network.run(for: .milliseconds(400))
        for host in [first, second] { network.apply(.start(host, keepingDisk: true)) }
        bites(&network, within: .milliseconds(500), "OneActivePerPartition")
    }

    @Test("no holder in one half of a split, though there is one in the other")
    func noHolderInHalf() {
        var network = network(OneActivePerPartition(bound: .milliseconds(500)))
        network.apply(.partition([[first], [second]]))
        bites(&network, within: .milliseconds(500), "OneActivePerPartition")
    }

    @Test("but a partition without a healthy host, or one that is open in one direction, is not judged")
    func notJudged() {
        var network = network(OneActivePerPartition(bound: .milliseconds(500)))
        network.withHost(second) { host, _ in
            host.isHealthy = false
            return []
        }
        network.apply(.partition([[first], [second]]))
        network.run(for: .seconds(2))
        #expect(network.violations.isEmpty, network.report)
        network.withHost(second) { host, _ in
            host.isHealthy = true
            return []
        }
        network.apply(.heal)
        network.apply(.cutOneWay(from: second, to: first))
        network.withHost(second) { host, _ in
            host.claims = [sampleAddress]
            return []
        }
        network.run(for: .seconds(2))
        #expect(network.violations.isEmpty, network.report)
    }

    @Test("an address that stays on an unhealthy host, or one whose lease never ends")
    func leftBehind() {
        var network = network(NoAddressLeftBehind(bound: .milliseconds(500)))
        network.withHost(first) { host, _ in
            host.isHealthy = false
            return []
        }
        bites(&network, within: .milliseconds(500), "NoAddressLeftBehind")
    }

    @Test("the lease of a killed or hung host ends after a second, and is counted", arguments: [true, false])
    func lease(_ killed: Bool) {
        var network = network(NoAddressLeftBehind(bound: .milliseconds(500)))
        network.apply(killed ? .crash(first) : .hang(first))
        bites(&network, within: .milliseconds(500), "NoAddressLeftBehind")
        #expect(network.holds(first, sampleAddress))
        network.run(for: .milliseconds(400))
        #expect(!network.holds(first, sampleAddress))
        #expect(network.counters.leasesExpired == 1)
    }

    @Test("pulling the plug takes the address away at once")
    func powerOff() {
        var network = network(NoAddressLeftBehind(bound: .zero))
        network.apply(.powerOff(first))
        network.run(for: .seconds(2))
        #expect(network.violations.isEmpty, network.report)
        #expect(!network.holds(first, sampleAddress))
    }

    /// Has both lead connections to hosts of these weights.
    func share(_ weights: [UInt8], _ network: inout SimulatedNetwork<PuppetHost>) {
        let members = zip([first, second], weights).map { host, weight in
            SharePlan.Member(
                node: NodeID(high: 0, low: UInt64(host.index)), weight: weight,
                address: ShareAddress(ipv4: host.address.ip, ipv6: nil))
        }
        for id in [first, second] {
            network.withHost(id) { host, _ in
                host.sharePlan = SharePlan(
                    of: NodeID(high: 0, low: UInt64(id.index)), members: members)
                return []
            }
        }
    }

    @Test("new connections that are led to a host that can't serve")
    func lostBeginnings() {
        var network = network(ConnectionsFindTheirOwner(newBound: .milliseconds(500), establishedBound: .seconds(60)))
        share([0, 1], &network)
        network.run(for: .seconds(1))
        #expect(network.violations.isEmpty, network.report)
        network.withHost(second) { host, _ in
            host.isHealthy = false
            return []
        }
        bites(&network, within: .milliseconds(500), "ConnectionsFindTheirOwner")
    }

    @Test("connections that are forgotten when others answer")
    func lostConnections() {
        var network = network(ConnectionsFindTheirOwner(newBound: .seconds(60), establishedBound: .milliseconds(500)))
        share([0, 1], &network)
        network.run(for: .seconds(1))
        share([1], &network)
        bites(&network, within: .milliseconds(500), "ConnectionsFindTheirOwner")
    }

    @Test("a host that sends to where the address is no more")
    func blackHole() {
        var network = network(NoBlackHole(bound: .milliseconds(500)))
        network.withHost(second) { _, _ in [.announce(sampleAddress)] }
        bites(&network, within: .milliseconds(500), "NoBlackHole")
    }

    @Test("two views of one cluster after a heal")
    func twoClusters() {
        var network = network(OneClusterAfterHeal(bound: .seconds(1)))
        network.apply(.partition([[first], [second]]))
        network.withHost(second) { host, _ in
            host.clusterView = ["host1"]
            return []
        }
        network.run(for: .seconds(5))
        #expect(network.violations.isEmpty, network.report)
        network.apply(.heal)
        bites(&network, within: .seconds(1), "OneClusterAfterHeal")
    }

    /// The release of this number, as a host serves it.
    private func site(_ number: UInt64) -> SiteObservation {
        let publisher = NodeID(high: 1, low: 1)
        let edition = Edition(number: number, publisher: publisher, release: sampleRelease(number))
        return SiteObservation(edition: edition, isServing: true, fileName: "release \(number)")
    }

    /// Two hosts that serve release 1, and have it.
    private func published(_ checker: any Checker) -> SimulatedNetwork<PuppetHost> {
        var network = network(checker)
        for id in network.hosts {
            network.withHost(id) { host, _ in
                host.site = site(1)
                return [.store("release 1", [1])]
            }
        }
        network.run(for: .seconds(5))
        #expect(network.violations.isEmpty, network.report)
        return network
    }

    @Test("a host that goes on answering with an old release")
    func oldRelease() {
        var network = published(NoOldRelease(bound: .seconds(1)))
        network.withHost(first) { host, _ in
            host.site = site(2)
            return []
        }
        bites(&network, within: .seconds(1), "NoOldRelease")
    }

    @Test("a host that goes back to an old release by itself")
    func olderRelease() {
        var network = published(NoOldRelease(bound: .seconds(60)))
        for number in [3, 2] as [UInt64] {
            #expect(network.violations.isEmpty, network.report)
            for id in network.hosts {
                network.withHost(id) { host, _ in
                    host.site = site(number)
                    return []
                }
            }
        }
        #expect(network.violations.map(\.checker) == ["NoOldRelease"])
    }

    @Test("hosts that serve different releases after a heal")
    func differentReleases() {
        var network = published(OneReleaseAfterHeal(bound: .seconds(1)))
        network.withHost(second) { host, _ in
            host.site = site(2)
            return []
        }
        bites(&network, within: .seconds(1), "OneReleaseAfterHeal")
    }

    @Test("a host that serves what it does not have")
    func halfRelease() {
        var network = published(NoHalfRelease())
        network.withHost(second) { host, _ in
            host.site = site(2)
            return []
        }
        #expect(network.violations.map(\.checker) == ["NoHalfRelease"])
    }

    @Test("a datagram without the key that changes something; one that is only answered does not count")
    func forgery() {
        var network = network(NothingChangesWithoutTheKey())
        network.forge([1, 2, 3], from: second.address, to: first)
        network.run(for: .seconds(1))
        #expect(network.violations.isEmpty, network.report)
        #expect(network.forgeries.count == 1)
        network.withHost(first) { host, _ in
            host.isGullible = true
            return []
        }
        network.forge([1, 2, 3], from: second.address, to: first)
        network.run(for: .seconds(1))
        #expect(network.violations.map(\.checker) == ["NothingChangesWithoutTheKey"])
    }

    @Test("hosts that answer each other's answers")
    func storm() {
        var network = SimulatedNetwork(seed: 1, hosts: 4) { _ in PuppetHost() }
        network.startAll()
        network.withHost(first) { _, _ in [.broadcast(Array(repeating: 1, count: 9))] }
        network.run(for: .seconds(1))
        #expect(network.violations.isEmpty, network.report)  // a few that circle are no storm
        for _ in 0..<200 { network.withHost(first) { _, _ in [.broadcast([1])] } }
        network.run(for: .seconds(1))
        #expect(network.violations.map(\.checker) == ["NoStorm"])
    }

    @Test("a host that asks to be called again and again at one instant")
    func livelock() {
        struct Restless: SimulatedHost {
            var nextDeadline: Instant? = .zero
            let isHealthy = true
            let clusterView: [String] = []
            let fingerprint = ""
            func start(at now: Instant) -> [HostAction] { [] }
            func receive(_ bytes: [UInt8], from source: SocketAddress, at now: Instant) -> [HostAction] { [] }
            func deadlineReached(at now: Instant) -> [HostAction] { [] }
            func stop(at now: Instant) -> [HostAction] { [] }
        }
        var network = SimulatedNetwork(seed: 1, hosts: 1) { _ in Restless() }
        network.startAll()
        network.run(for: .seconds(1))
        #expect(network.violations.map(\.checker) == ["NoStorm"])
    }
}
