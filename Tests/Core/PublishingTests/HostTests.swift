import Releases
import Testing
import Wire

@testable import Publishing

@Suite("Sites of hosts")
struct HostTests {
    private let blog: HostName

    init() throws { blog = try #require(HostName("blog.example.org")) }

    private func launch(
        _ number: UInt8, on node: UInt64, of network: inout ReplicationNetwork, as host: HostName? = nil
    ) {
        network.tell(node) {
            _ = $0.prefetchCompleted(release(number), at: $1)
            var new = PublishedRelease(
                Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: release(number)), time: UInt64(number))
            new.site = host ?? blog
            return $0.startRollout(new, at: $1)
        }
        network.run(for: .seconds(1))
    }

    /// What visitors of the blog get from each node, as the first byte of the release.
    private func served(by network: ReplicationNetwork) -> [NodeID: ReleaseID] {
        network.hosts.compactMapValues { sites in sites.first { $0.host == blog }?.release?.edition.release }
    }

    @Test("all nodes change over when all have it, and the main site stays")
    func publishing() {
        var network = ReplicationNetwork(3)
        network.publish(release(1), on: 1)
        launch(7, on: 1, of: &network)
        #expect(served(by: network).isEmpty, "two nodes lack it")
        #expect(
            network.prefetches[node(2)]?.release == release(7) && network.prefetches[node(3)]?.release == release(7))
        network.bring(to: 2)
        #expect(served(by: network).isEmpty, "one node lacks it")
        network.bring(to: 3)
        #expect(served(by: network).values.allSatisfy { $0 == release(7) } && network.hosts.count == 3)
        #expect(network.nodes.values.allSatisfy { $0.served?.release == release(1) })
        #expect(network.nodes[node(2)]?.report.releases(of: blog).map(\.edition.number) == [1])
        #expect(network.nodes[node(2)]?.releaseList.releases.map(\.edition.number) == [1])
    }

    @Test("a node that gets no further is left behind, and catches up")
    func late() {
        var network = ReplicationNetwork(2)
        launch(7, on: 1, of: &network)
        network.run(for: .seconds(40))
        #expect(served(by: network)[node(1)] == release(7))
        #expect(network.hosts[node(2)]?.map(\.isStale) == [true], "it knows the host, and has nothing to show there")
        network.bring(to: 2)
        #expect(served(by: network)[node(2)] == release(7) && network.hosts[node(2)]?.map(\.isStale) == [false])
    }

    @Test("after a split, the later site is there on both sides")
    func split() {
        var network = ReplicationNetwork(2)
        launch(7, on: 1, of: &network)
        network.bring(to: 2)
        network.separate()
        launch(8, on: 1, of: &network)
        launch(9, on: 1, of: &network)
        launch(10, on: 2, of: &network)
        #expect(served(by: network) == [node(1): release(9), node(2): release(10)])
        network.introduce()
        network.run(for: .seconds(5))
        #expect(network.hosts[node(2)]?.map(\.isStale) == [true])
        for _ in 0..<6 { for number in 1...2 as ClosedRange<UInt64> { network.bring(to: number) } }
        #expect(served(by: network) == [node(1): release(9), node(2): release(9)])
        #expect(network.nodes[node(1)]?.report.releases(of: blog).map(\.edition.number) == [3, 2, 2, 1])
    }

    @Test("without others, the latest release that is here counts")
    func alone() {
        var network = ReplicationNetwork(2)
        launch(7, on: 1, of: &network)
        network.bring(to: 2)
        launch(8, on: 1, of: &network)
        network.run(for: .seconds(40))
        #expect(network.hosts[node(2)]?.map(\.isStale) == [true])
        network.remove(1)
        #expect(served(by: network)[node(2)] == release(7) && network.hosts[node(2)]?.map(\.isStale) == [false])
    }

    @Test("an old release can be the current one again, and a site can go")
    func goingBack() {
        var network = ReplicationNetwork(2)
        for number in 7...12 as ClosedRange<UInt8> {
            launch(number, on: 1, of: &network)
            network.bring(to: 2)
        }
        let report = network.nodes[node(2)]?.report
        #expect(report?.releases(of: blog).map(\.edition.release) == (9...12).reversed().map { release($0) })
        launch(9, on: 2, of: &network)
        #expect(served(by: network) == [node(1): release(9), node(2): release(9)])
        #expect(network.nodes[node(1)]?.report.releases(of: blog).first?.edition.number == 7)
        network.tell(1) { $0.remove(release(9), of: blog, at: $1) ?? [] }
        #expect(served(by: network)[node(1)] == release(9), "what visitors get can't be removed")
        network.tell(1) { $0.removeSite(of: blog, at: $1) ?? [] }
        network.run(for: .seconds(1))
        let left = network.hosts.values.joined()
        #expect(left.isEmpty)
        launch(13, on: 2, of: &network)
        network.bring(to: 1)
        #expect(network.nodes[node(1)]?.report.releases(of: blog).first?.edition.number == 8, "numbers go on")
    }

    @Test("the leader must have it, however long that takes")
    func leader() {
        var network = ReplicationNetwork(2)
        network.introduce(leader: 2)
        launch(7, on: 1, of: &network)
        network.run(for: .seconds(300))
        #expect(served(by: network).isEmpty)
        network.bring(to: 2)
        network.run(for: .seconds(1))
        #expect(served(by: network) == [node(1): release(7), node(2): release(7)])
    }

    @Test(
        "a leader that can't store it isn't waited for, and all nodes know why",
        arguments: [SiteProblem.noSpace, .diskFailure])
    func unwritableLeader(_ problem: SiteProblem) {
        var network = ReplicationNetwork(2)
        network.introduce(leader: 2)
        launch(7, on: 1, of: &network)
        network.tell(2) { $0.prefetchFailed(release(7), problem, at: $1) }
        network.run(for: .seconds(1))
        #expect(served(by: network) == [node(1): release(7)])
        #expect(network.nodes[node(2)]?.lacksHostedSite == true)
        for replication in network.nodes.values {
            let report = replication.report
            #expect(report.missingSites == [SiteReport.MissingSite(node: node(2), host: blog, problem: problem)])
            #expect(report.upToDateNodes(of: blog).map(\.node) == [node(1)])
        }
        network.bring(to: 2)
        #expect(network.nodes[node(1)]?.report.missingSites == [])
        #expect(network.nodes[node(2)]?.lacksHostedSite == false)
    }

    @Test("a node that was off doesn't bring back a site that was removed")
    func removal() {
        var network = ReplicationNetwork(2)
        launch(7, on: 1, of: &network)
        network.bring(to: 2)
        network.separate()
        launch(8, on: 1, of: &network)
        network.tell(1) { $0.removeSite(of: blog, at: $1) ?? [] }
        network.introduce()
        network.run(for: .seconds(5))
        #expect(served(by: network).isEmpty && network.nodes.values.allSatisfy { $0.report.hosts.isEmpty })
        launch(7, on: 2, of: &network)
        network.bring(to: 1)
        #expect(served(by: network) == [node(1): release(7), node(2): release(7)], "the same files may come again")
    }

    @Test("what was removed on its way is not published")
    func calledOff() {
        var network = ReplicationNetwork(2)
        launch(7, on: 1, of: &network)
        network.tell(2) { $0.removeSite(of: blog, at: $1) ?? [] }
        network.run(for: .seconds(60))
        #expect(served(by: network).isEmpty && network.nodes.values.allSatisfy { $0.rollouts.isEmpty })
    }

    @Test("one more than fit is refused, and what a node says of all of them fits into a datagram")
    func many() throws {
        var network = ReplicationNetwork(2)
        network.publish(release(1), on: 1)
        for number in 0..<HostedSites.maxSites {
            let host = try #require(HostName("s\(number).example.org"))
            for version in 1...HostedSites.maxReleases {
                launch(UInt8(20 + 8 * number + version), on: 1, of: &network, as: host)
                network.bring(to: 2)
            }
        }
        let replication = try #require(network.nodes[node(2)])
        let known = try #require(HostName("s3.example.org"))
        #expect(!replication.report.hasCapacity(for: blog) && replication.report.hasCapacity(for: known))
        #expect(network.hosts[node(2)]?.count == HostedSites.maxSites)
        let message = SiteMessage.status(replication.localStatus, sequence: 1, ack: 1, wantsAck: true)
        #expect(message.encoded.count < 800)
    }
}

@Suite("Names of hosts")
struct HostNameTests {
    @Test("names are in small letters and without the dot at the end")
    func spelling() { #expect(HostName("WWW.Example.ORG.")?.description == "www.example.org") }

    @Test(
        "what can't be a host's name is none",
        arguments: [
            "", ".", "a..b", "-a.org", "a-.org", "a b", "192.168.1.5", "[::1]", "*.org", "a/b", "café.fr", "a_b",
        ])
    func refused(_ text: String) { #expect(HostName(text) == nil) }
}
