import Releases
import Testing
import Wire

@testable import Publishing

@Suite("Drafts")
struct DraftTests {
    private func draft(
        _ number: UInt8, on node: UInt64, of network: inout ReplicationNetwork, knowingTime: Bool = true
    ) {
        network.tell(node) {
            let edition = Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: release(number))
            return $0.addDraft(
                PublishedRelease(edition, time: knowingTime ? UInt64(number) : 0), key: DraftKey(UInt128(number)),
                at: $1
            )
            .actions
        }
        network.run(for: .seconds(1))
    }

    private func withDraft() -> ReplicationNetwork {
        var network = ReplicationNetwork(2)
        network.publish(release(1), on: 1)
        draft(7, on: 1, of: &network)
        return network
    }

    @Test("every node gets a draft, and nobody serves it")
    func spreading() {
        var network = withDraft()
        #expect(network.drafts[node(1)]?.map(\.isOnDisk) == [true])
        #expect(network.drafts[node(2)]?.map(\.isOnDisk) == [false])
        #expect(network.prefetches[node(2)]?.release == release(7))
        network.bring(to: 2)
        #expect(network.drafts[node(2)]?.map(\.isOnDisk) == [true])
        #expect(network.drafts[node(2)]?.first?.release.draftKey == DraftKey(7))
        #expect(network.nodes.values.allSatisfy { $0.served?.release == release(1) })
    }

    @Test("once it is published, it is no draft any more")
    func publishing() throws {
        var network = withDraft()
        network.bring(to: 2)
        network.tell(2) { replication, now in
            guard let draft = replication.releaseList.releases.first(where: \.isDraft) else { return [] }
            return replication.rollBack(to: draft, at: now).actions
        }
        network.run(for: .seconds(1))
        for replication in network.nodes.values {
            #expect(replication.served?.release == release(7) && replication.served?.number == 2)
            #expect(replication.releaseList.releases.map(\.edition.number) == [2, 1])
        }
        let shown = network.drafts.values.joined()
        #expect(shown.isEmpty)
    }

    @Test("a person's draft displaces a preview, although that is newer than the other drafts")
    func previewsGoFirst() {
        var network = withDraft()
        draft(8, on: 1, of: &network)
        network.tell(1) {
            let edition = Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: release(9))
            return $0.addDraft(PublishedRelease(edition, origin: "preview 3fa9c1d of a"), key: DraftKey(9), at: $1)
                .actions
        }
        draft(10, on: 1, of: &network)
        #expect(network.drafts[node(2)]?.map(\.release.edition.release) == [release(10), release(8), release(7)])
    }

    @Test("the newest few are kept, also of one that was removed before")
    func few() {
        var network = withDraft()
        for number in 8...12 as ClosedRange<UInt8> { draft(number, on: 1, of: &network) }
        for replication in network.nodes.values {
            let drafts = replication.releaseList.releases.filter(\.isDraft).map(\.edition.release)
            #expect(drafts == [release(12), release(11), release(10)])
        }
        network.tell(2) { $0.remove(release(12), at: $1) ?? [] }
        #expect(network.drafts[node(1)]?.count == 2)
        draft(12, on: 1, of: &network)
        #expect(network.nodes[node(2)]?.releaseList.releases.filter(\.isDraft).count == 3)
    }

    @Test("a new one is kept also if the node doesn't know the time")
    func timeless() {
        var network = withDraft()
        for number in 8...12 as ClosedRange<UInt8> { draft(number, on: 1, of: &network, knowingTime: number < 11) }
        let drafts = network.nodes[node(2)]?.releaseList.releases.filter(\.isDraft).map(\.edition.release)
        #expect(drafts == [release(12), release(11), release(10)])
    }

    @Test("a draft goes before older releases")
    func urgency() {
        var network = ReplicationNetwork(2)
        for number in 1...3 as ClosedRange<UInt8> { network.publish(release(number), on: 1) }
        network.add(3, holding: [])
        network.run(for: .seconds(5))
        #expect(network.prefetches[node(3)]?.release == release(2))
        draft(7, on: 1, of: &network)
        #expect(network.prefetches[node(3)]?.release == release(7))
        draft(8, on: 1, of: &network)
        #expect(network.prefetches[node(3)]?.release == release(7), "one after the other")
    }

    @Test("a key is 32 digits, whatever it is")
    func keys() {
        #expect(DraftKey(255).description == String(repeating: "0", count: 30) + "ff")
        var random = SeededGenerator(seed: 1)
        #expect(DraftKey(using: &random) != DraftKey(using: &random))
    }
}
