import ClusterState
import Publishing
import Testing
import Wire

@testable import HomeRecords
@testable import Homes

struct SyncTokenTests {
    @Test("tokens that publish cross with their scopes, and those that read or administer stay")
    func scopes() {
        var (owner, other) = (SyncedHome(1), SyncedHome(2))
        let scopes: [TokenScope] = [.admin, .app("book"), .read, .site(nil), .sites]
        for scope in scopes { owner.addToken(scope.description, scope: scope) }
        SyncedHome.exchange(&owner, &other)
        #expect(other.site.records.tokens.map(\.scope) == [.app("book"), .site(nil), .sites])
        other.revokeToken("site")
        SyncedHome.exchange(&owner, &other)
        #expect(owner.tokens == ["admin", "app:book", "read", "sites"])
    }

    @Test("another home can't send a token that reads or administers", arguments: [SyncKey.token(1), .scopedToken(1)])
    func foreignScope(key: SyncKey) throws {
        let stamp = SyncStamp.unshared.advanced(in: HomeID(2))
        for scope in [TokenScope.admin, .read] {
            let token = try #require(UploadToken(name: "x", time: 0, digest: Array(0..<32), scope: scope))
            let state = SyncState(entries: [key: SyncEntry(value: .token(token), stamp: stamp)])
            #expect(throws: DecodeError.badValue) { try SyncState.decode(state.encoded) }
        }
    }

    @Test("all tokens that two homes add while apart work in both")
    func concurrentTokens() {
        var (first, second) = (SyncedHome(1), SyncedHome(2))
        for number in 0..<30 {
            first.addToken("first-\(number)")
            second.addToken("second-\(number)")
        }
        SyncedHome.exchange(&first, &second)
        #expect(first.tokens.count == 60 && second.tokens == first.tokens)
    }

    @Test("a revocation in another home doesn't remove the next token in the slot", arguments: [1, 3] as [UInt64])
    func reusedSlot(id: UInt64) {
        var (owner, other) = (SyncedHome(id), SyncedHome(2))
        owner.addToken("old")
        SyncedHome.exchange(&owner, &other)
        other.revokeToken("old")
        owner.revokeToken("old")
        owner.addToken("new")
        SyncedHome.exchange(&owner, &other)
        #expect(owner.tokens == ["new"] && other.tokens == ["new"])
        #expect(other.site.records.tokenSlots.count == 1)
    }

    @Test("a token that has won over a revocation can be revoked by a home that doesn't know of that one")
    func revocationAfterMerge() {
        var (owner, second, third) = (SyncedHome(1), SyncedHome(2), SyncedHome(3))
        owner.addToken("old")
        second.take(from: owner)
        second.revokeToken("old")
        owner.revokeToken("old")
        owner.addToken("new")
        second.take(from: owner)
        third.take(from: owner)
        third.revokeToken("new")
        SyncedHome.exchange(&second, &third)
        #expect(second.tokens.isEmpty && third.tokens.isEmpty)
    }
}
