import ClusterState
import Releases
import Testing
import Wire

@testable import Publishing

@Suite("Removed records")
struct RemovalTests {
    private static func release(_ number: Int) -> ReleaseID {
        ReleaseID(bytes: [UInt8(number >> 8), UInt8(number & 0xFF)] + Array(repeating: 7, count: 30)) ?? release(0)
    }

    /// Publishes so many releases, and removes each one's predecessor.
    private static func churn(_ numbers: ClosedRange<Int>, in network: inout ReplicationNetwork) {
        for number in numbers {
            network.publish(release(number), on: 1)
            network.tell(1) { $0.remove(release(number - 1), at: $1) ?? [] }
        }
    }

    private static func listed(on number: UInt64, _ network: ReplicationNetwork) -> [ReleaseID] {
        network.nodes[node(number)]?.releaseList.releases.map(\.edition.release) ?? []
    }

    @Test("their number is bounded, and all nodes forget the same ones")
    func bounded() {
        var network = ReplicationNetwork(2)
        Self.churn(1...Tombstones.limit + 20, in: &network)
        for replication in network.nodes.values {
            #expect(replication.records.count == Tombstones.limit + 1 && !replication.replica.hasUnsyncedPeers)
        }
        #expect(Self.listed(on: 2, network) == [Self.release(Tombstones.limit + 20)])
    }

    @Test("a node that has missed forgotten removals brings back no older release and no draft")
    func absent() {
        var network = ReplicationNetwork(2)
        var random = SeededGenerator(seed: 1)
        let draft = PublishedRelease(Edition(number: 0, publisher: node(0), release: Self.release(900)))
        network.publish(Self.release(901), on: 1)
        network.publish(Self.release(902), on: 1)
        network.tell(1) { $0.addDraft(draft, key: DraftKey(using: &random), at: $1).actions }
        #expect(Self.listed(on: 2, network).count == 3)
        network.separate()
        for number in [900, 901] { network.tell(1) { $0.remove(Self.release(number), at: $1) ?? [] } }
        Self.churn(1...Tombstones.limit + 5, in: &network)
        network.introduce()
        network.run(for: .seconds(5))
        for number: UInt64 in [1, 2] {
            #expect(Self.listed(on: number, network) == [Self.release(Tombstones.limit + 5), Self.release(902)])
        }
        #expect(network.nodes.values.allSatisfy { !$0.replica.hasUnsyncedPeers })
    }

    @Test("nor does it bring back a host's site that was removed")
    func site() throws {
        var network = ReplicationNetwork(2)
        let host = try #require(HostName("blog.example.org"))
        var site = PublishedRelease(Edition(number: 0, publisher: node(0), release: Self.release(900)))
        site.site = host
        network.tell(1) { $0.startRollout(site, at: $1) }
        network.bring(to: 2)
        #expect(network.hosts[node(2)]?.count == 1)
        network.separate()
        network.tell(1) { $0.removeSite(of: host, at: $1) ?? [] }
        Self.churn(1...Tombstones.limit + 5, in: &network)
        network.introduce()
        network.run(for: .seconds(5))
        #expect(network.nodes.values.allSatisfy { !$0.hasHostedSites && !$0.replica.hasUnsyncedPeers })
    }

    @Test("records that an earlier version has filled make room for new releases")
    func full() {
        var kept = PersistedSiteState()
        kept.keyFingerprint = 7
        for number in 1...SharedRecords.maxCount {
            let name = "release \(number) \(node(1)) \(Self.release(number).short)"
            if let record = SharedRecord(name, .init(count: 2, node: node(1)), nil) { kept.records.merge(record) }
        }
        let session = Session(node: node(1), bootCounter: 1, salt: 1)
        var replication = SiteReplication(session, keyFingerprints: [7], persisted: kept.encoded, active: nil)
        _ = replication.setStoredReleases([], at: .zero)
        _ = replication.importReleases(
            [PublishedRelease(Edition(number: 0, publisher: node(0), release: Self.release(3000)))], at: .zero)
        #expect(replication.releaseList.releases.count == 1 && replication.records.count == Tombstones.limit + 1)
    }
}
