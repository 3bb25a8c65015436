import NodeCore
import Publishing
import Testing
import Wire

@testable import Simulator

@Suite("One site for all")
struct SiteScenarios {
    private let first = HostID(0)

    private func publish(_ number: UInt64, on id: HostID, of network: inout NodeNetwork) {
        network.withHost(id) { host, now in host.publish(sampleRelease(number), at: now) }
    }

    /// The releases that the hosts answer with.
    private func served(by network: NodeNetwork) -> Set<String> {
        Set(network.hosts.map { network.site(of: $0).isServing ? network.site(of: $0).fileName : "nothing" })
    }

    @Test(
        "what is published on one host is soon on all, and all change over at nearly the same time",
        arguments: [1, 2, 3, 7, 20])
    func everywhere(_ hosts: Int) {
        var network = NodeNetwork.ofNodes(hosts)
        publish(1, on: first, of: &network)
        // Fetches may take a second and a half.
        network.run(for: .seconds(3))
        #expect(served(by: network) == [SiteStore.fileName(of: sampleRelease(1))], network.report)
        network.expectNoViolation()
    }

    @Test(
        "a publisher that dies before anybody has the release leaves the old site, also when it comes back",
        arguments: Seeds.firstHalf)
    func halfPublished(_ seed: UInt64) {
        var network = NodeNetwork.ofNodes(3, seed: seed)
        publish(1, on: first, of: &network)
        network.run(for: .seconds(3))
        // Nothing comes from it any more, but for the news that there is another release.
        publish(2, on: first, of: &network)
        network.apply(.powerOff(first))
        network.run(for: .seconds(20))
        #expect(network.hosts.dropFirst().allSatisfy { network.site(of: $0).edition?.release == sampleRelease(1) })
        network.apply(.start(first, keepingDisk: true))
        network.run(for: .seconds(20))
        #expect(served(by: network) == [SiteStore.fileName(of: sampleRelease(1))], network.report)
        network.expectOneCluster()
    }

    @Test("of what was published in both halves of a split, the higher number stays, and the other one is on the list")
    func split() {
        var network = NodeNetwork.ofNodes(4)
        network.apply(.partition([[HostID(0), HostID(1)], [HostID(2), HostID(3)]]))
        network.run(for: .seconds(5))
        publish(1, on: HostID(0), of: &network)
        network.run(for: .seconds(5))
        for number in 2...3 as ClosedRange<UInt64> {
            publish(number, on: HostID(2), of: &network)
            network.run(for: .seconds(5))
        }
        network.apply(.heal)
        network.run(for: .seconds(20))
        #expect(served(by: network) == [SiteStore.fileName(of: sampleRelease(3))], network.report)
        let listed = network.snapshot(of: HostID(3))?.site.releases.map(\.edition.release) ?? []
        #expect(Set(listed).isSuperset(of: [sampleRelease(1), sampleRelease(2), sampleRelease(3)]))
        network.expectOneCluster()
    }

    @Test("nobody shows an old page while a host with the newer one is there, even if that one can't serve")
    func noOldPage() {
        var network = NodeNetwork.ofNodes(3)
        let others = [HostID(1), HostID(2)]
        publish(1, on: first, of: &network)
        network.run(for: .seconds(3))
        for id in others { network.apply(.powerOff(id)) }
        network.run(for: .seconds(10))
        publish(2, on: first, of: &network)
        network.run(for: .seconds(3))
        network.withHost(first) { host, now in host.intervene(.sicken, at: now) }
        for id in others {
            network.apply(.start(id, keepingDisk: true))
            // So they can't get it.
            network.withHost(id) { host, now in host.intervene(.fillDisk, at: now) }
        }
        for _ in 0..<500 {
            network.run(for: .milliseconds(20))
            #expect(others.allSatisfy { !network.site(of: $0).isServing }, network.report)
        }
        #expect(network.activeHosts.isEmpty)
        network.apply(.powerOff(first))
        network.run(for: .seconds(15))
        #expect(network.activeHosts.count == 1, network.report)
        #expect(others.allSatisfy { network.site(of: $0).isServing })
        #expect(others.allSatisfy { network.site(of: $0).edition?.release == sampleRelease(1) })
    }

    @Test(
        "an earlier release outlives the host that published it, and a new host has it, too", arguments: Seeds.firstHalf
    )
    func olderReleases(_ seed: UInt64) {
        var network = NodeNetwork.ofNodes(3, seed: seed)
        for number in 1...3 as ClosedRange<UInt64> {
            publish(number, on: first, of: &network)
            network.run(for: .seconds(3))
        }
        network.apply(.powerOff(HostID(2)))
        network.apply(.start(HostID(2), keepingDisk: false))
        network.run(for: .seconds(30))
        network.apply(.powerOff(first))
        network.apply(.powerOff(HostID(1)))
        network.run(for: .seconds(10))
        network.withHost(HostID(2)) { host, now in host.rollBack(at: now) }
        network.run(for: .seconds(5))
        #expect(network.site(of: HostID(2)).fileName == SiteStore.fileName(of: sampleRelease(2)), network.report)
    }

    @Test("a host with an empty disk gets the site before it answers")
    func emptyDisk() {
        var network = NodeNetwork.ofNodes(3)
        publish(1, on: first, of: &network)
        network.run(for: .seconds(3))
        network.apply(.powerOff(HostID(2)))
        network.apply(.start(HostID(2), keepingDisk: false))
        for _ in 0..<200 {
            network.run(for: .milliseconds(20))
            let site = network.site(of: HostID(2))
            #expect(!site.isServing || site.edition?.release == sampleRelease(1))
        }
        #expect(served(by: network) == [SiteStore.fileName(of: sampleRelease(1))], network.report)
    }
}
