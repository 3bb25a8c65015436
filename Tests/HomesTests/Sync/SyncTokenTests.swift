import ClusterState
import Publishing
import Testing

@testable import Homes

struct SyncTokenTests {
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
