import Testing
import Wire

@testable import ClusterState

@Suite("Values in parts")
struct MultipartValueTests {
    private static func value(_ count: Int, _ seed: UInt8) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 7) ^ seed }
    }

    @Test("a value counts when all of it is there, in whatever order it comes, and no part of the last one counts")
    func order() {
        var writer = SharedRecords()
        let (first, second) = (Self.value(4000, 1), Self.value(2500, 2))
        let old = writer.set("a", toMultipart: first, by: node(1))
        let new = writer.set("a", toMultipart: second, by: node(1))
        #expect(old.count == 5 && writer.multipartValue("a") == second)
        var random = SeededGenerator(seed: 3)
        for _ in 0..<50 {
            var reader = SharedRecords()
            var seen: Set<[UInt8]?> = []
            for record in (old + new).shuffled(using: &random) {
                reader.merge(record)
                seen.insert(reader.multipartValue("a"))
            }
            #expect(reader == writer && seen.isSubset(of: [nil, first, second]))
        }
        #expect(writer.values(of: "a").count == 3, "the parts that the second one doesn't need are gone")
    }

    @Test("of two values that two nodes write at once, all get one whole, and nothing of the other stays")
    func concurrent() {
        for (left, right) in [(500, 5000), (5000, 500), (2000, 2000)] {
            var (one, other) = (SharedRecords(), SharedRecords())
            let records = one.set("a", toMultipart: Self.value(left, 1), by: node(1))
            let others = other.set("a", toMultipart: Self.value(right, 2), by: node(2))
            for record in others { one.merge(record) }
            for record in records { other.merge(record) }
            #expect(one == other && one.multipartValue("a") == Self.value(right, 2))
            #expect(one.hasOrphanedParts(of: "a") == (left > right))
            let whole = one.multipartValue("a")
            _ = one.set("a", toMultipart: whole, by: node(1))
            #expect(one.multipartValue("a") == whole && !one.hasOrphanedParts(of: "a"))
        }
    }

    @Test("what is there already is no news, and what was removed is gone")
    func removal() {
        var records = SharedRecords()
        let value = Self.value(3000, 1)
        #expect(records.set("a", toMultipart: value, by: node(1)).count == 4)
        #expect(records.set("a", toMultipart: value, by: node(1)).isEmpty)
        #expect(records.set("a", toMultipart: nil, by: node(1)).count == 4)
        #expect(records.multipartValue("a") == nil && records.values(of: "a").isEmpty)
        #expect(records.set("a", toMultipart: nil, by: node(1)).isEmpty)
        #expect(records.set("a", toMultipart: [], by: node(1)).count == 1 && records.multipartValue("a") == [])
    }

    @Test("a value that is too long, or for which there is no room, changes nothing")
    func limits() {
        var records = SharedRecords()
        #expect(records.set("a", toMultipart: Self.value(40 * 891 + 1, 1), by: node(1)).isEmpty)
        for number in 0..<SharedRecords.maxCount - 2 { _ = records.set("b \(number)", to: [1], by: node(1)) }
        #expect(records.set("a", toMultipart: Self.value(2000, 1), by: node(1)).isEmpty)
        #expect(records.count == SharedRecords.maxCount - 2)
        #expect(records.set("a", toMultipart: Self.value(1000, 1), by: node(1)).count == 2)
    }
}
