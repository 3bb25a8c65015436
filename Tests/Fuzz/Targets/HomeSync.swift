import ClusterState
import Publishing
import Releases
import Wire

@testable import HomeRecords
@testable import Homes

/// What linked homes send each other about their settings and releases.
extension FuzzTarget {
    private static var sampleSyncRelease: ReleaseID? { ReleaseID(bytes: Array(0..<32)) }

    private static var sampleSyncEntries: [SyncKey: SyncEntry] {
        let stamp = SyncStamp.unshared.advanced(in: HomeID(1)).advanced(in: HomeID(2))
        let release = sampleSyncRelease.map {
            SyncValue.release(PublishedRelease(Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: $0)))
        }
        let values: [(SyncKey, SyncValue?)] = [
            (.area("/a"), .privateArea), (.area("/b"), nil), (.mainSite, release),
            (.supersededMain(HomeID(1)), release),
            (.site(HostName("blog.example.org")), release),
            (.token(1 << 63), nil),
            (
                .scopedToken(3),
                UploadToken(name: "a", time: 1, digest: Array(0..<32), scope: .app("b")).map(SyncValue.token)
            ),
            (.token(3), UploadToken(name: "ci", time: 1, digest: Array(0..<32)).map(SyncValue.token)),
        ]
        var entries = Dictionary(values.map { ($0, SyncEntry(value: $1, stamp: stamp)) }) { $1 }
        // The others are from an older version.
        for key in [SyncKey.area("/b"), .mainSite] { entries[key]?.order = sampleOrder }
        return entries
    }

    /// Any state that decodes can be taken in a few steps, and what the home sends afterwards decodes too.
    static let syncState = FuzzTarget("sync-state", maxLength: 4000) {
        var refusing = SyncState(entries: nil, problem: "full")
        refusing.linkedReleases = [HomeID(4): "8"]
        return [SyncState(entries: sampleSyncEntries, release: "7").encoded, refusing.encoded]
    } check: { bytes throws(Violation) in
        guard let state = try? SyncState.decode(bytes) else { return }
        try require((try? SyncState.decode(state.encoded))?.encoded == state.encoded, "encoding changes a state")
        var registers = sampleSyncEntries.mapValues { SyncRegister(value: $0.value, revision: 2) }
        for _ in 0..<6 {
            let replica = SyncReplica(home: HomeID(3), isFollower: false, isJoining: false, registers: registers)
            let updates = replica.plan(state.entries ?? [:]).updates
            if updates.isEmpty {
                let answer = SyncState(entries: replica.sharedEntries).encoded
                return try require((try? SyncState.decode(answer)) != nil, "other homes can't read the merged state")
            }
            for update in updates + updates.flatMap(\.companions) {
                let receipt = SyncReceipt(update.entry, of: update.key, revision: 2)
                registers[update.key] = SyncRegister(value: update.entry.value, revision: 2, receipt: receipt)
            }
        }
        throw Violation(description: "the updates never end")
    }

    static let syncRecords = FuzzTarget("sync-records", maxLength: 1000) {
        var seeds = [ByteWriter(), ByteWriter()]
        RunningDownloads(Set([ReleaseID(bytes: Array(0..<32))].compactMap { $0 })).write(to: &seeds[1])
        SyncProblems(["full"]).write(to: &seeds[0])
        for (key, entry) in sampleSyncEntries.sorted(by: { $0.key < $1.key }) {
            var writer = ByteWriter()
            ReceiptRecord(key, SyncReceipt(entry, of: key, revision: 2)).write(to: &writer)
            seeds.append(writer)
        }
        return seeds.map(\.bytes)
    } check: { bytes throws(Violation) in
        try requireRoundTrip(ReceiptRecord.self, bytes)
        try requireRoundTrip(OlderHomes.self, bytes)
        try requireRoundTrip(SyncProblems.self, bytes)
        try requireRoundTrip(RunningDownloads.self, bytes)
    }

    private static func requireRoundTrip<Value: RecordValue>(_: Value.Type, _ bytes: [UInt8]) throws(Violation) {
        var (reader, writer) = (ByteReader(bytes), ByteWriter())
        guard let value = try? Value(from: &reader) else { return }
        value.write(to: &writer)
        reader = ByteReader(writer.bytes)
        try require((try? Value(from: &reader)) == value, "encoding changes a record")
    }

    static let objectMessage = FuzzTarget("object-message", maxLength: 8000) {
        guard let release = sampleSyncRelease else { return [] }
        let messages: [ObjectMessage] = [
            .request(1, .manifest(release, base: release, offset: 5)), .response(1, .unavailable),
            .request(2, .pieces(release, [ObjectPiece(position: 1, offset: 2, count: 3)])),
            .response(2, .data([1, 2, 3], total: 3)),
        ]
        return messages.map(\.encoded)
    } check: { bytes throws(Violation) in
        guard let message = try? ObjectMessage.decode(bytes) else { return }
        try require((try? ObjectMessage.decode(message.encoded)) == message, "encoding changes a message")
        guard case .request(_, .pieces(_, let pieces)) = message else { return }
        try require(pieces.reduce(0) { $0 + $1.count } <= ObjectMessage.maxBatchSize, "a request is too large")
    }
}
