import Testing
import Wire

@testable import ClusterState

/// A new kind of record: this type is all that it takes.
private struct Note: RecordValue {
    static let kind = "note"
    let bytes: [UInt8]

    init(_ count: Int) { bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0) } }
    init(from reader: inout ByteReader) throws(DecodeError) {
        bytes = Array(try reader.readBytes(reader.readableBytes))
    }
    func write(to writer: inout ByteWriter) { writer.writeBytes(bytes) }
}

@Suite("Record replicas")
struct RecordReplicaTests {
    private static let key = RecordKey<Note>("a 1")

    @Test("a value of any allowed size reaches every node, and so does its removal", arguments: [0, 891, 892, 35_000])
    func replication(size: Int) {
        var network = ReplicaNetwork(3)
        network.change(1) { $0.write(Note(size), to: Self.key) }
        #expect(network.replicas.allSatisfy { $0.records.values(of: Note.self) == [Self.key: Note(size)] })
        network.change(2) { $0.write(nil, to: Self.key) }
        #expect(network.replicas.allSatisfy { $0.records.values(of: Note.self).isEmpty })
    }

    @Test("a value or key that is too long is refused, and the former value stays")
    func limits() {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        let results = [
            replica.write(Note(1), to: Self.key), replica.write(Note(36_000), to: Self.key),
            replica.write(Note(1), to: RecordKey(String(repeating: "k", count: 80))),
        ]
        #expect(results == [true, false, false] && replica.records.values(of: Note.self) == [Self.key: Note(1)])
    }

    @Test("a peer confirms a write only when it has it, and anti-entropy repairs a lost broadcast")
    func confirmations() {
        var network = ReplicaNetwork(3)
        #expect(!network[1].hasUnsyncedPeers)
        network.dropsBatches = true
        network.change(1) { $0.write(Note(5), to: Self.key) }
        network.run(for: .seconds(1))
        #expect(network[1].summary(of: node(2))?.digest != network[1].records.digest && network[1].hasUnsyncedPeers)
        network.dropsBatches = false
        network.run(for: .seconds(5))
        #expect(!network[1].hasUnsyncedPeers && network[3].records[Self.key] == Note(5))
        #expect(network.replicas.allSatisfy { $0.nextDeadline == nil })
    }

    @Test("a subscription reports existing values once, then each change and removal of its kind")
    func subscription() {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        var subscription = RecordSubscription<Note>()
        var seen: [[Note?]] = []
        for value in [Note(1), Note(1), Note(2000), nil] {
            replica.write(value, to: Self.key)
            replica.write(NodeDrain(isDrained: value == nil), to: .drain(of: node(1)))
            seen.append(subscription.changes(in: replica.records).map(\.value))
        }
        #expect(seen == [[Note(1)], [], [Note(2000)], [nil]])
    }

    private static func churn(_ network: inout ReplicaNetwork) {
        for number in 0..<Tombstones.limit + 10 {
            network.change(1) { $0.write(Note(1), to: RecordKey("\(number)")) }
            network.change(1) { $0.write(nil, to: RecordKey<Note>("\(number)")) }
        }
    }

    @Test("tombstones are purged, and a node that has missed one doesn't bring its value back")
    func purging() {
        var network = ReplicaNetwork(2)
        let kept = RecordKey<Note>("kept")
        network.change(1) { $0.write(Note(2000), to: Self.key) }
        network.change(1) { $0.write(Note(3), to: kept) }
        network.partition()
        network.change(1) { $0.write(nil, to: Self.key) }
        Self.churn(&network)
        #expect(network[2].records[Self.key] != nil)
        network.heal()
        for replica in network.replicas {
            #expect(replica.records.values(of: Note.self) == [kept: Note(3)])
            #expect(replica.records.count == Tombstones.limit + 1 && !replica.hasUnsyncedPeers)
        }
    }

    @Test("a node that was drained during a long partition stays drained")
    func drainedWhileStale() {
        var network = ReplicaNetwork(2)
        let key = RecordKey.drain(of: node(2))
        network.change(1) { $0.write(NodeDrain(isDrained: false), to: key) }
        network.partition()
        network.change(2) { $0.write(NodeDrain(isDrained: true), to: key) }
        Self.churn(&network)
        network.heal()
        #expect(network.replicas.allSatisfy { $0.records[key]?.isDrained == true })
    }

    @Test("nothing is purged while a peer runs an older version")
    func olderPeers() {
        var network = ReplicaNetwork(2)
        network.reportsOlderVersion = true
        Self.churn(&network)
        #expect(network.replicas.allSatisfy { $0.records.count == Tombstones.limit + 10 })
    }

    @Test("the records that older nodes read keep their names and bytes")
    func format() throws {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        replica.write(NodeDrain(isDrained: true), to: .drain(of: node(2)))
        replica.createAuthority([5, 6])
        replica.advanceAuthorityAge(limit: 3)
        replica.write(Issuance.Account(directoryURL: "d", key: [1], url: ""), to: .acmeAccount)
        _ = replica.add(try #require(UploadToken(name: "t", time: 5, digest: Array(repeating: 1, count: 32))))
        let records = replica.records
        #expect(
            records.all.map(\.name) == [
                "acme account 0", "authority https", "drained \(node(2))", "token 17905893261623334661",
            ])
        #expect(records["drained \(node(2))"] == [1] && records["authority https"] == [1, 5, 6])
        #expect(records.multipartValue("acme account") == [0, 1, 100, 0, 1, 1, 0, 0])
    }

    @Test("an app drain is one record of one byte", arguments: [true, false])
    func appDrainFormat(isDrained: Bool) {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        replica.write(AppDrain(isDrained: isDrained), to: .drain(ofApp: "book", on: node(2)))
        let expected: [UInt8] = [isDrained ? 1 : 0]
        #expect(replica.records.count == 1 && replica.records["app-drained \(node(2)) book"] == expected)
    }

    @Test("forgetting a node removes its drains and no others; the longest app name fits")
    func drains() {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        let app = String(repeating: "a", count: 32)
        for id in [node(2), node(3)] {
            replica.write(NodeDrain(isDrained: true), to: .drain(of: id))
            replica.write(AppDrain(isDrained: true), to: .drain(ofApp: app, on: id))
        }
        replica.removeDrains(of: node(2))
        #expect(Array(replica.records.values(of: NodeDrain.self).keys) == [.drain(of: node(3))])
        #expect(replica.records.values(of: AppDrain.self).keys.map { $0.app(on: node(3)) } == [app])
    }

    @Test("a report expires unless it is renewed")
    func expiry() {
        var states = ExpiringStates<Int, String>(lifetime: .seconds(3))
        let second = { Instant.zero.advanced(by: .seconds($0 as Int)) }
        states.update("a", for: 1, at: second(0))
        states.update("b", for: 2, at: second(0))
        states.update("c", for: 2, at: second(2))
        #expect(states.nextExpiry == second(3))
        let expired = [states.removeExpired(at: second(2)), states.removeExpired(at: second(3))]
        #expect(expired == [[], [1]] && states.all.map(\.value) == ["c"] && states.nextExpiry == second(5))
    }
}
