import Testing
import Wire

@testable import ClusterState

@Suite("Tokens")
struct TokenTests {
    private static func token(_ name: String, _ number: UInt8 = 1) throws -> UploadToken {
        try #require(UploadToken(name: name, time: 5, digest: Array(repeating: number, count: 32)))
    }

    @Test("a token comes back with all that is known of it, and is gone when it was revoked")
    func adding() throws {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        let (laptop, build) = (try Self.token("laptop"), try Self.token("build", 2))
        let added = [replica.add(laptop), replica.add(build)]
        #expect(added == [true, true] && replica.records.tokens == [build, laptop])
        let revoked = [replica.revokeToken(named: "laptop"), replica.revokeToken(named: "laptop")]
        #expect(revoked == [true, false] && replica.records.tokens == [build])
    }

    @Test("a node that was off takes over what was revoked, and brings nothing back")
    func returning() throws {
        var network = ReplicaNetwork(2)
        let token = try Self.token("laptop")
        network.change(1) { _ = $0.add(token) }
        #expect(network[2].records.tokens == [token])
        network.partition()
        network.change(1) { _ = $0.revokeToken(named: "laptop") }
        network.heal()
        #expect(network.replicas.allSatisfy { $0.records.tokens.isEmpty })
    }

    @Test("both tokens that a split network gave one name are valid, and go together")
    func split() throws {
        var network = ReplicaNetwork(2)
        let (one, other) = (try Self.token("laptop", 1), try Self.token("laptop", 2))
        network.partition()
        network.change(1) { _ = $0.add(one) }
        network.change(2) { _ = $0.add(other) }
        network.heal()
        #expect(network[1].records.tokens.count == 2)
        network.change(1) { _ = $0.revokeToken(named: "laptop") }
        #expect(network.replicas.allSatisfy { $0.records.tokens.isEmpty })
    }

    @Test("hundreds of tokens that come and go leave no more records than can be there at once")
    func places() throws {
        var replica = RecordReplica(node: node(1), keyFingerprint: 7)
        var results: [Bool] = []
        for number in 0..<300 {
            let digest = (0..<32).map { UInt8(truncatingIfNeeded: number >> ($0 % 2 * 8)) }
            let token = try #require(UploadToken(name: "build \(number)", time: 0, digest: digest))
            results += [replica.add(token), replica.revokeToken(named: "build \(number)")]
        }
        #expect(replica.records.count <= UploadToken.slotCount)
        for number in 0..<UploadToken.slotCount { results.append(replica.add(try Self.token("\(number)"))) }
        let isAdded = replica.add(try Self.token("one more"))
        #expect(!results.contains(false) && !isAdded && replica.records.tokens.count == UploadToken.slotCount)
    }

    @Test("a record that makes no sense is no token")
    func damaged() {
        var records = SharedRecords()
        let values: [[UInt8]] = [[], [1], [0] + Array(repeating: 0, count: 40), Array(repeating: 9, count: 30)]
        for (number, value) in values.enumerated() {
            _ = records.set("token \(number)", to: value, by: node(1))
        }
        #expect(records.tokens.isEmpty)
    }

    @Test("a copy of a card neither replaces nor revokes a token of the original", arguments: [false, true])
    func copiedCard(revokes: Bool) throws {
        var original = RecordReplica(node: node(1), keyFingerprint: 7)
        _ = original.add(try Self.token("old"))
        _ = original.revokeToken(named: "old")
        var copy = RecordReplica(node: node(1), keyFingerprint: 7, records: original.records, lineage: original.lineage)
        _ = original.add(try Self.token("a", 2))
        _ = original.add(try Self.token("b", 3))
        _ = copy.add(try Self.token("c", 4))
        if revokes { _ = copy.revokeToken(named: "c") }
        _ = original.receive(RecordBatch(lineage: copy.lineage, records: copy.records.all))
        #expect(original.records.tokens.map(\.name) == (revokes ? ["a", "b"] : ["a", "b", "c"]))
    }

    @Test("the number of slots is bounded, however often the node restarts")
    func restarts() throws {
        var records = SharedRecords()
        for number in 0..<TokenSlotAllocator.maxClearedCount + 5 {
            var replica = RecordReplica(node: node(1), keyFingerprint: 7, records: records)
            let results = [replica.add(try Self.token("build", UInt8(number))), replica.revokeToken(named: "build")]
            #expect(results == [true, true])
            records = replica.records
        }
        #expect(records.tokenSlots.count == TokenSlotAllocator.maxClearedCount)
    }
}
