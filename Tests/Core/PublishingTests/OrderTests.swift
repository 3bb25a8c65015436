import ClusterState
import Releases
import Testing
import Wire

@testable import Publishing

@Suite("The order of releases")
struct OrderTests {
    private static let blog = HostName("blog.example.org")
    private static let today: UInt64 = 1_800_000_000

    /// Publishes a release with a clock that shows its number, unless another time is given.
    private func publish(
        _ number: UInt8, of host: HostName?, on id: UInt64, time: UInt64? = nil, in network: inout ReplicationNetwork
    ) {
        network.tell(id) { site, now in
            var new = PublishedRelease(Edition(number: 0, publisher: node(0), release: release(number)))
            (new.site, site.clock.milliseconds) = (host, time ?? (Self.today + UInt64(number)) * 1000)
            return host == nil ? site.publish(new, at: now).actions : site.startRollout(new, at: now)
        }
        settle(&network)
    }

    private func settle(_ network: inout ReplicationNetwork) {
        network.run(for: .seconds(3))
        while let id = network.prefetches.keys.min() { network.bring(to: id.low) }
    }

    private func heal(_ network: inout ReplicationNetwork) {
        network.introduce()
        settle(&network)
        #expect(Set(network.nodes.values.map(\.records)).count == 1)
    }

    private func served(_ host: HostName?, by network: ReplicationNetwork) -> Set<ReleaseID?> {
        Set(network.nodes.map { host == nil ? $1.served?.release : network.hosts[$0]?.first?.release?.edition.release })
    }

    private func lost(in network: ReplicationNetwork) -> Set<[ReleaseID]> {
        Set(network.nodes.values.map { $0.report.lostReleases.map(\.edition.release) })
    }

    @Test(
        "of a card that has missed more releases than the list holds, later work wins and earlier work is kept",
        arguments: [nil, blog], [2, 50] as [UInt8])
    func outdatedCard(host: HostName?, own: UInt8) {
        var network = ReplicationNetwork(2)
        publish(1, of: host, on: 1, in: &network)
        network.separate()
        for number: UInt8 in 10...22 { publish(number, of: host, on: 1, in: &network) }
        publish(own, of: host, on: 2, in: &network)
        heal(&network)
        #expect(served(host, by: network) == [release(max(own, 22))])
        #expect(lost(in: network) == [[release(min(own, 22))]])
        publish(60, of: host, on: 1, time: 0, in: &network)
        #expect(served(host, by: network) == [release(60)] && lost(in: network) == [[]])
    }

    @Test("the latest releases stay in the list, although their numbers are the lowest", arguments: [nil, blog])
    func retention(host: HostName?) {
        var network = ReplicationNetwork(2)
        network.separate()
        for number: UInt8 in 10...25 { publish(number, of: host, on: number < 23 ? 1 : 2, in: &network) }
        heal(&network)
        let listed = network.nodes[node(1)]?.report.releases(of: host).map(\.edition.release) ?? []
        #expect(served(host, by: network) == [release(25)] && (22...25).allSatisfy { listed.contains(release($0)) })
    }

    @Test("a removal from before the update spares the releases from after it")
    func removalBeforeUpdate() throws {
        let blog = try #require(Self.blog)
        var network = ReplicationNetwork(2)
        network.separate()
        network.tell(1) { site, _ in
            SiteRemoval(host: blog, number: 5).write(to: &site.replica)
            let session = Session(node: node(1), bootCounter: 1, salt: 1)
            site = SiteReplication(session, keyFingerprints: [7], persisted: site.encodedState, active: nil)
            return site.setStoredReleases([], at: .zero)
        }
        publish(1, of: blog, on: 2, in: &network)
        heal(&network)
        #expect(served(blog, by: network) == [release(1)])
    }

    @Test("a removal only removes the releases that its author had seen", arguments: [2, 50] as [UInt8])
    func removal(own: UInt8) throws {
        let blog = try #require(Self.blog)
        var network = ReplicationNetwork(2)
        publish(1, of: blog, on: 1, in: &network)
        network.separate()
        for number: UInt8 in 10...14 { publish(number, of: blog, on: 1, in: &network) }
        network.tell(1) { $0.removeSite(of: blog, at: $1) ?? [] }
        for number in [own, own + 1] { publish(number, of: blog, on: 2, in: &network) }
        heal(&network)
        let list = try #require(network.nodes[node(1)]?.report.hosts.first)
        #expect(served(blog, by: network) == [release(own + 1)] && list.hasSurvivedRemoval)
        #expect(Set(list.releases.map(\.edition.release)) == [release(own), release(own + 1)])
    }

    @Test(
        "of two releases that survive a removal, the later one wins although it arrives last",
        arguments: [2, 3] as [UInt64])
    func survivors(firstAuthor: UInt64) throws {
        let blog = try #require(Self.blog)
        var network = ReplicationNetwork(3)
        network.separate()
        network.introduce(only: [2, 3])
        publish(1, of: blog, on: firstAuthor, in: &network)
        network.separate()
        publish(2, of: blog, on: 3, in: &network)
        publish(10, of: blog, on: 1, in: &network)
        network.tell(1) { $0.removeSite(of: blog, at: $1) ?? [] }
        network.introduce(only: [1, 2])
        settle(&network)
        heal(&network)
        #expect(served(blog, by: network) == [release(2)])
    }

    @Test(
        "whatever the order of splits and merges, the latest release that no removal has seen is live",
        arguments: [nil, blog], 0..<10 as Range<UInt64>)
    func anyOrder(host: HostName?, seed: UInt64) {
        var (network, random) = (ReplicationNetwork(3), SeededGenerator(seed: seed))
        var (known, removed) = ([UInt64: Set<UInt8>](), Set<UInt8>())
        network.separate()
        for step: UInt8 in 1...24 {
            let (id, choice) = (1 + random.next() % 3, random.next() % 8)
            if choice < 2 {
                let pair = [id, id % 3 + 1]
                network.introduce(only: pair)
                settle(&network)
                network.separate()
                let both = Set(pair.flatMap { known[$0] ?? [] })
                for member in pair { known[member] = both }
            } else if choice == 2, let host {
                network.tell(id) { $0.removeSite(of: host, at: $1) ?? [] }
                removed.formUnion(known[id] ?? [])
            } else {
                publish(step, of: host, on: id, in: &network)
                known[id, default: []].insert(step)
            }
        }
        heal(&network)
        let latest = Set(known.values.joined()).subtracting(removed).max()
        #expect(served(host, by: network) == [latest.map { release($0) }])
    }

    @Test(
        "an older version's release wins if it follows the stamped one, and else by its time",
        arguments: [
            ([3], 0, 3), ([3], today, 3), ([2, 3], today, 9), ([2, 3], 0, 9), ([2, 3], today + 99, 3), ([7], 0, 7),
            ([7], today, 9),
        ] as [([UInt8], UInt64, UInt8)])
    func olderVersion(numbers: [UInt8], time: UInt64, winner: UInt8) {
        var stamped = PublishedRelease(Edition(number: 2, publisher: node(2), release: release(9)))
        stamped.stamp = CausalStamp(HybridTime(milliseconds: (Self.today + 9) * 1000, author: 2))
        let others = numbers.map {
            PublishedRelease(Edition(number: UInt64($0), publisher: node(1), release: release($0)), time: time)
        }
        #expect(ReleaseOrder(others + [stamped]).latest?.edition.release == release(winner))
    }

    @Test("the largest status fits into a datagram")
    func statusSize() throws {
        var target = PublishedRelease(
            Edition(number: 1, publisher: node(1), release: release(1)), origin: String(repeating: "x", count: 99))
        var status = ReplicaStatus(localSite: LocalSite(target, isPackaged: false))
        status.localSite?.formerEdition = FormerEdition(origin: 1, edition: target.edition)
        target.stamp = HybridClock(node(1)).stamp(after: (2...20).map { HybridClock(node($0)).stamp(after: []) })
        var lineage = ByteReader(Array(repeating: 8, count: 73))
        (status.records.lineage, status.records.storage) = (try lineage.readLineage(), RecordStorage())
        (status.target, status.progress, status.agreement) = (target, .missing(1), 1)
        status.storedPrefixes = Array(repeating: 1, count: ReplicaStatus.maxPrefixes)
        status.noSpacePrefixes = status.storedPrefixes
        status.hostedPrefixes = Array(repeating: 1, count: ReplicaStatus.maxHostedPrefixes)
        let message = SiteMessage.status(status, sequence: 1, ack: 1, wantsAck: true)
        #expect(message.encoded.count < SealedLink.maxPayloadSize)
        #expect(try SiteMessage(decoding: message.encoded[...]) == message)
    }
}
