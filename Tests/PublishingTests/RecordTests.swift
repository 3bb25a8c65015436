import Releases
import Testing
import Wire

@testable import Publishing

extension SharedRecords {
    /// The record that a change makes.
    fileprivate mutating func change(_ name: String, to value: [UInt8]?, by node: NodeID) throws -> SharedRecord {
        let record = set(name, to: value, by: node)
        return try #require(record)
    }
}

/// A release that follows from a number.
func release(_ number: UInt8) -> ReleaseID {
    ReleaseID(bytes: Array(repeating: number, count: 32)) ?? release(0)
}

/// A node that follows from a number.
func node(_ number: UInt64) -> NodeID { NodeID(high: number, low: number) }

@Suite("Shared records")
struct RecordTests {
    @Test("in whatever order they come, all nodes end up with the same, and with the same mark")
    func merging() throws {
        var writer = SharedRecords()
        var all = [try writer.change("token a", to: [1], by: node(1))]
        all.append(try writer.change("token a", to: [2], by: node(2)))
        all.append(try writer.change("token b", to: [3], by: node(1)))
        all.append(try writer.change("token b", to: nil, by: node(1)))
        var random = SeededGenerator(seed: 7)
        for _ in 0..<20 {
            var other = SharedRecords()
            for record in (all + all).shuffled(using: &random) { other.merge(record) }
            #expect(other == writer && other.digest == writer.digest)
        }
        #expect(writer["token a"] == [2] && writer["token b"] == nil)
        #expect(writer.values(of: "token").map(\.name) == ["token a"])
    }

    @Test("what was removed does not come back with a node that was off")
    func removal() throws {
        var here = SharedRecords()
        let old = try here.change("token a", to: [1], by: node(1))
        _ = here.set("token a", to: nil, by: node(2))
        let isNews = here.merge(old)
        #expect(!isNews)
        #expect(here["token a"] == nil)
    }

    @Test("two versions made at once are one everywhere")
    func concurrent() throws {
        var (left, right) = (SharedRecords(), SharedRecords())
        let one = try left.change("token a", to: [1], by: node(1))
        let other = try right.change("token a", to: [2], by: node(2))
        left.merge(other)
        right.merge(one)
        #expect(left == right && left["token a"] == [2])
    }

    @Test("what is too large for a datagram is refused, and so is one record more than there is room for")
    func limits() {
        var records = SharedRecords()
        let tooLarge = [
            records.set("a", to: Array(repeating: 0, count: 901), by: node(1)),
            records.set(String(repeating: "a", count: 81), to: [1], by: node(1)),
        ]
        #expect(tooLarge == [nil, nil])
        for number in 0..<SharedRecords.maxCount { _ = records.set("a \(number)", to: [1], by: node(1)) }
        let (more, other) = (records.set("one more", to: [1], by: node(1)), records.set("a 7", to: [2], by: node(1)))
        #expect(more == nil && other != nil)
    }

    @Test("the list of releases keeps the last ten with a number, and ten others")
    func list() throws {
        var records = SharedRecords()
        for number in 1...20 as ClosedRange<UInt8> {
            let new = PublishedRelease(Edition(number: UInt64(number), publisher: node(1), release: release(number)))
            records.merge(try #require(ReleaseList.record(of: new)))
            let brought = PublishedRelease(Edition(number: 0, publisher: node(1), release: release(100 + number)))
            records.merge(try #require(ReleaseList.record(of: brought.unnumbered)))
            records.pruneReleases()
        }
        let list = ReleaseList(records)
        #expect(list.releases.map(\.edition.number) == (11...20).reversed() + Array(repeating: 0, count: 10))
        #expect(list.current?.edition.release == release(20))
    }
}

@Suite("What is kept and sent of a site")
struct SiteCodingTests {
    private var standing: ReplicaStatus {
        let edition = Edition(number: 7, publisher: node(3), release: release(1))
        var lineage = Lineage()
        lineage.establishOrigin(from: 5)
        let own = LocalSite(
            PublishedRelease(edition, time: 1, files: 2, bytes: 3, origin: "größe").unnumbered, isPackaged: true)
        return ReplicaStatus(
            lineage: lineage, recordsDigest: 9, served: edition,
            target: PublishedRelease(edition, origin: "folder public"),
            progress: .missing(12), localSite: own, storedPrefixes: [1, 2], noSpacePrefixes: [3], hostedPrefixes: [4])
    }

    @Test("a word is read as it was written, and every cut of it is refused")
    func standings() throws {
        let message = SiteMessage.status(standing, sequence: 4, ack: 3, wantsAck: true)
        let bytes = message.encoded
        #expect(try SiteMessage(decoding: bytes[...]) == message)
        #expect(bytes.count < 1100)
        // Older versions don't know sites of hosts, and the oldest don't say for what they have no room.
        let older = [bytes.count - 13, bytes.count - 18]
        for count in 0..<bytes.count - 8 where !older.contains(count) {
            #expect(throws: DecodeError.self) { try SiteMessage(decoding: bytes[..<count]) }
        }
        var short = standing
        short.tombstoneHorizon = nil
        let withoutHorizon = SiteMessage.status(short, sequence: 4, ack: 3, wantsAck: true)
        #expect(try SiteMessage(decoding: bytes.dropLast(8)) == withoutHorizon)
        (short.hostedPrefixes, short.supportsHostedSites) = ([], false)
        for count in older {
            let word = SiteMessage.status(short, sequence: 4, ack: 3, wantsAck: true)
            #expect(try SiteMessage(decoding: bytes[..<count]) == word)
            short.noSpacePrefixes = []
        }
        #expect(try SiteMessage(decoding: [99]) == nil)
    }

    @Test("records travel in as many messages as they need, each small enough for a datagram")
    func messages() throws {
        var records = SharedRecords()
        for number in 0..<50 {
            _ = records.set("token \(number)", to: Array(repeating: 1, count: number * 18), by: node(1))
        }
        let messages = SiteMessage.messages(of: records.all, Lineage())
        var other = SharedRecords()
        for message in messages {
            #expect(message.encoded.count < 1100)
            guard case .records(let some, _) = try #require(try SiteMessage(decoding: message.encoded[...])) else {
                Issue.record("not records")
                continue
            }
            for record in some { other.merge(record) }
        }
        #expect(other == records)
    }

    @Test("a file that was damaged anywhere counts as none")
    func kept() throws {
        var state = PersistedSiteState()
        (state.served, state.target, state.folderRelease) = (standing.served, standing.target, release(2))
        _ = state.records.set("token a", to: [1], by: node(1))
        let file = state.encoded
        #expect(PersistedSiteState(decoding: file) == state)
        for index in file.indices {
            var damaged = file
            damaged[index] ^= 1
            #expect(PersistedSiteState(decoding: damaged) == nil)
            #expect(PersistedSiteState(decoding: Array(file[..<index])) == nil)
        }
    }
}
