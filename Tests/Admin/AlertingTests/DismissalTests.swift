import ClusterState
import Testing
import Wire

@testable import Alerting

@Suite("Dismissed advice")
struct DismissalTests {
    /// Returns the records after a node has made a decision.
    private func set(_ name: String, _ isDismissed: Bool, at time: UInt64, in records: SharedRecords) -> SharedRecords {
        var replica = RecordReplica(node: NodeID(high: 0, low: time), keyFingerprint: 1, records: records)
        replica.clock.milliseconds = 1_800_000_000_000 + time * 1000
        Dismissals.set([AlertSubject(.nameTaken, name)], isDismissed: isDismissed, in: &replica)
        return replica.records
    }

    private func names(_ list: Dismissals?) -> [String] {
        ["a", "b", "c"].filter { list?.contains(AlertSubject(.nameTaken, $0)) == true }
    }

    @Test("concurrent decisions all count, and the later one wins for the same advice", arguments: ["a", "c"])
    func concurrent(last: String) {
        let common = set("a", true, at: 1, in: SharedRecords())
        var merged = set("b", true, at: 3, in: set("a", false, at: 2, in: common))
        for record in set(last, true, at: 4, in: common).all { merged.merge(record) }
        #expect(names(Dismissals(merged)) == ["b", last].sorted())
    }

    @Test("an older version sees the decisions, and its own ones count")
    func olderVersion() throws {
        var old = RecordReplica(
            node: NodeID(high: 0, low: 9), keyFingerprint: 1, records: set("a", true, at: 1, in: SharedRecords()))
        #expect(names(old.records[Dismissals.key]) == ["a"])
        var reader = ByteReader([1, 12] + Array("name_taken b".utf8))
        old.write(try Dismissals(from: &reader), to: Dismissals.key)
        #expect(names(Dismissals(old.records)) == ["b"])
        #expect(names(Dismissals(set("c", true, at: 2, in: old.records))) == ["b", "c"])
    }

    @Test("the oldest decision makes room")
    func eviction() {
        let all = ["b", "a"] + (1..<Dismissals.maxCount).map { "\($0)" }
        let records = all.reduce(SharedRecords()) { set($1, true, at: 1, in: $0) }
        #expect(names(Dismissals(records)) == ["a"])
        #expect(DismissalDecision.all(in: records).count == Dismissals.maxCount)
    }
}
