import Testing
import Wire

@testable import Publishing

@Suite("Tokens")
struct TokenTests {
    private static func agreement(_ number: UInt64) -> SiteReplication {
        SiteReplication(
            Session(node: node(number), bootCounter: 1, salt: number), keyFingerprints: [7], persisted: nil, active: nil
        )
    }

    private static func token(_ name: String, _ number: UInt8 = 1) throws -> UploadToken {
        try #require(UploadToken(name: name, time: 5, digest: Array(repeating: number, count: 32)))
    }

    @Test("a token comes back with all that is known of it, and is gone when it was revoked")
    func adding() throws {
        var site = Self.agreement(1)
        let (laptop, build) = (try Self.token("laptop"), try Self.token("build", 2))
        #expect(site.add(laptop, at: .zero) != nil && site.add(build, at: .zero) != nil)
        #expect(site.report.tokens == [build, laptop])
        #expect(site.revokeToken("laptop", at: .zero) != nil)
        #expect(site.tokens == [build])
        #expect(site.revokeToken("laptop", at: .zero) == nil, "it is gone")
    }

    @Test("a node that was off takes over what was revoked, and brings nothing back")
    func returning() throws {
        var (here, off) = (Self.agreement(1), Self.agreement(2))
        _ = here.add(try Self.token("laptop"), at: .zero)
        for record in here.records.all { off.records.merge(record) }
        #expect(off.tokens.count == 1)
        _ = here.revokeToken("laptop", at: .zero)
        for record in off.records.all { here.records.merge(record) }
        for record in here.records.all { off.records.merge(record) }
        #expect(here.tokens.isEmpty && off.tokens.isEmpty)
    }

    @Test("both tokens that a split network gave one name are valid, and go together")
    func split() throws {
        var (left, right) = (Self.agreement(1), Self.agreement(2))
        _ = left.add(try Self.token("laptop", 1), at: .zero)
        _ = right.add(try Self.token("laptop", 2), at: .zero)
        for record in right.records.all { left.records.merge(record) }
        #expect(left.tokens.count == 2)
        _ = left.revokeToken("laptop", at: .zero)
        #expect(left.tokens.isEmpty)
    }

    @Test("thousands of tokens that come and go leave no more records than can be there at once")
    func places() throws {
        var site = Self.agreement(1)
        for number in 0..<3000 {
            let digest = (0..<32).map { UInt8(truncatingIfNeeded: number >> ($0 % 2 * 8)) }
            let token = try #require(UploadToken(name: "build \(number)", time: 0, digest: digest))
            #expect(site.add(token, at: .zero) != nil)
            #expect(site.revokeToken("build \(number)", at: .zero) != nil)
        }
        #expect(site.records.count <= TokenList.slotCount)
        for number in 0..<TokenList.slotCount { #expect(site.add(try Self.token("\(number)"), at: .zero) != nil) }
        #expect(site.add(try Self.token("one more"), at: .zero) == nil)
        #expect(site.tokens.count == TokenList.slotCount)
    }

    @Test("a record that makes no sense is no token")
    func damaged() {
        var records = SharedRecords()
        let values: [[UInt8]] = [[], [1], [0] + Array(repeating: 0, count: 40), Array(repeating: 9, count: 30)]
        for (number, value) in values.enumerated() {
            _ = records.set("token \(number)", to: value, by: node(1))
        }
        #expect(TokenList(records).tokens.isEmpty)
    }
}
