import Testing
import Wire

@testable import ClusterState

extension SharedRecords {
    /// The record that a change makes.
    fileprivate mutating func change(_ name: String, to value: [UInt8]?, by node: NodeID) throws -> SharedRecord {
        let record = set(name, to: value, by: node)
        return try #require(record)
    }
}

@Suite("Shared records")
struct SharedRecordsTests {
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
}
