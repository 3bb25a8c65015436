import Releases
import Testing
import Wire

@testable import ClusterState
@testable import Publishing

/// A release that follows from a number.
func release(_ number: UInt8) -> ReleaseID {
    ReleaseID(bytes: Array(repeating: number, count: 32)) ?? release(0)
}

/// A node that follows from a number.
func node(_ number: UInt64) -> NodeID { NodeID(high: number, low: number) }

@Suite("Release lists")
struct RecordTests {
    @Test("the list of releases keeps the last ten with a number, and ten others")
    func list() throws {
        var records = SharedRecords()
        for number in 1...20 as ClosedRange<UInt8> {
            let new = PublishedRelease(Edition(number: UInt64(number), publisher: node(1), release: release(number)))
            records.merge(try #require(ReleaseList.record(of: new)))
            let brought = PublishedRelease(Edition(number: 0, publisher: node(1), release: release(100 + number)))
            records.merge(try #require(ReleaseList.record(of: brought.unnumbered)))
            for name in ReleaseList(records).entriesToPrune.map(ReleaseList.recordName)
                + ReleaseList(records).obsoleteRecordNames
            { records.purge(name) }
        }
        let list = ReleaseList(records)
        #expect(list.releases.map(\.edition.number) == (11...20).reversed() + Array(repeating: 0, count: 10))
        #expect(list.current?.edition.release == release(20))
    }
}

@Suite("What is kept and sent of a site")
struct SiteCodingTests {
    private var status: ReplicaStatus {
        let edition = Edition(number: 7, publisher: node(3), release: release(1))
        var summary = RecordSummary()
        summary.lineage.establishOrigin(from: 5)
        summary.digest = 9
        let own = LocalSite(
            PublishedRelease(edition, time: 1, files: 2, bytes: 3, origin: "größe").unnumbered, isPackaged: true)
        return ReplicaStatus(
            records: summary, served: edition,
            target: PublishedRelease(edition, origin: "folder public"),
            progress: .missing(12), localSite: own, storedPrefixes: [1, 2], noSpacePrefixes: [3], hostedPrefixes: [4])
    }

    @Test("a word is read as it was written, and every cut of it is refused")
    func statuses() throws {
        let message = SiteMessage.status(status, sequence: 4, ack: 3, wantsAck: true)
        let bytes = message.encoded
        #expect(try SiteMessage(decoding: bytes[...]) == message)
        #expect(bytes.count < 1100)
        // Older versions don't know sites of hosts, and the oldest don't say for what they have no room.
        let older = [bytes.count - 13, bytes.count - 18]
        for count in 0..<bytes.count - 8 where !older.contains(count) {
            #expect(throws: DecodeError.self) { try SiteMessage(decoding: bytes[..<count]) }
        }
        var short = status
        short.records.tombstoneHorizon = nil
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

    @Test("a status says which records are on the disk", arguments: [nil, SiteProblem.noSpace])
    func storage(problem: SiteProblem?) throws {
        var status = status
        (status.hostedProblem, status.records.storage) = (problem, RecordStorage(digest: 8, isFailing: true))
        let message = SiteMessage.status(status, sequence: 4, ack: 3, wantsAck: true)
        #expect(try SiteMessage(decoding: message.encoded[...]) == message)
    }

    @Test("records travel in as many messages as they need, each small enough for a datagram")
    func messages() throws {
        var records = SharedRecords()
        for number in 0..<50 {
            _ = records.set("token \(number)", to: Array(repeating: 1, count: number * 18), by: node(1))
        }
        let messages = RecordBatch.split(records.all, lineage: .none).map(SiteMessage.records)
        var other = SharedRecords()
        for message in messages {
            #expect(message.encoded.count < 1100)
            guard case .records(let batch) = try #require(try SiteMessage(decoding: message.encoded[...])) else {
                Issue.record("not records")
                continue
            }
            for record in batch.records { other.merge(record) }
        }
        #expect(other == records)
    }

    @Test("a file that was damaged anywhere counts as none")
    func kept() throws {
        var state = PersistedSiteState()
        (state.served, state.target, state.folderRelease) = (status.served, status.target, release(2))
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
