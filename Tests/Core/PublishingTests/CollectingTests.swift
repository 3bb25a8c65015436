import Releases
import Testing
import Wire

@testable import Publishing

@Suite("Older releases on all nodes")
struct CollectingTests {
    /// Two nodes with the releases 1 to 3, of which 3 is current, and a new one.
    private func withNewcomer() -> ReplicationNetwork {
        var network = ReplicationNetwork(2)
        for number in 1...3 as ClosedRange<UInt8> { network.publish(release(number), on: 1) }
        network.add(3, holding: [])
        network.run(for: .seconds(5))
        return network
    }

    @Test("a new node gets the newest first, one at a time, and then rests")
    func order() {
        var network = withNewcomer()
        #expect(network.nodes[node(3)]?.served?.release == release(3))
        #expect(network.prefetches == [node(3): .init(release: release(2), sources: [node(1), node(2)])])
        network.bring(to: 3)
        #expect(network.prefetches[node(3)]?.release == release(1))
        network.bring(to: 3)
        network.run(for: .seconds(3600))
        #expect(network.prefetches.isEmpty && network.collections == 2)
        let report = network.nodes[node(1)]?.report
        #expect(report?.nodes.allSatisfy { $0.hasOnDisk(release(1)) && $0.hasOnDisk(release(2)) } == true)
    }

    @Test("nothing is fetched where all have everything")
    func nothingToDo() {
        var network = ReplicationNetwork(3)
        for number in 1...12 as ClosedRange<UInt8> { network.publish(release(number), on: UInt64(number % 3) + 1) }
        network.run(for: .seconds(3600))
        #expect(network.collections == 0)
    }

    @Test("what is published meanwhile comes first", arguments: [1, 3] as [UInt64])
    func goalFirst(_ publisher: UInt64) {
        var network = withNewcomer()
        network.publish(release(9), on: publisher)
        #expect(network.nodes.values.allSatisfy { $0.served?.release == release(9) })
        #expect(network.prefetches[node(3)]?.release == release(2), "then it begins anew")
        #expect(network.collections == 2)
    }

    @Test("a release that can't be had is left alone for longer and longer, and the others come")
    func failure() {
        var network = withNewcomer()
        network.tell(3) { $0.prefetchFailed(release(2), .unreachable, at: $1) }
        #expect(network.prefetches[node(3)]?.release == release(1))
        network.bring(to: 3)
        #expect(network.prefetches.isEmpty)
        for pause in [30, 60, 120, 240, 480, 960, 1920, 3600, 3600] {
            let before = network.collections
            network.run(for: .seconds(pause - 5))
            #expect(network.collections == before)
            network.run(for: .seconds(5))
            #expect(network.collections == before + 1)
            network.tell(3) { $0.prefetchFailed(release(2), .unreachable, at: $1) }
        }
    }

    @Test("a release that is removed is not fetched any more")
    func removal() {
        var network = withNewcomer()
        network.tell(1) { $0.remove(release(2), at: $1) ?? [] }
        #expect(network.prefetches[node(3)]?.release == release(1))
    }

    @Test("before a node knows what is on its disk, it fetches nothing but the current release")
    func unknownDisk() {
        var replication = SiteReplication(
            Session(node: node(1), bootCounter: 1, salt: 1), keyFingerprints: [7], persisted: nil, active: nil)
        #expect(!replication.prefetch.hasDiskInventory)
        _ = replication.setStoredReleases([], at: .zero)
        #expect(replication.prefetch.hasDiskInventory)
    }
}
