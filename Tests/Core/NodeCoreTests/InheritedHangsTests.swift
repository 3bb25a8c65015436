import Testing
import Wire

@testable import NodeCore

@Suite("A verdict about a hung peer outlasts its holder")
struct InheritedHangsTests {
    private struct Follower {
        var hangs = InheritedHangs()

        mutating func merge(_ hung: Set<UInt32>, holder: UInt64?, at milliseconds: Int) -> Set<UInt32> {
            hangs.merge(
                hung, holders: [holder.map { NodeID(high: 1, low: $0) }], retention: .seconds(3),
                at: Instant.zero.advanced(by: .milliseconds(milliseconds)))
        }
    }

    @Test("until the new holder has confirmed it, and can then take it back")
    func confirmation() {
        var follower = Follower()
        #expect(follower.merge([7], holder: 1, at: 0) == [7])
        #expect(follower.merge([], holder: nil, at: 10) == [7])
        #expect(follower.merge([], holder: 2, at: 20) == [7])
        #expect(follower.merge([7], holder: 2, at: 2020) == [7])
        #expect(follower.merge([], holder: 2, at: 2030).isEmpty)
        #expect(follower.hangs.nextExpiry == nil)
    }

    @Test("but it expires, even while the holder keeps changing")
    func expiry() {
        var follower = Follower()
        #expect(follower.merge([7], holder: 1, at: 0) == [7])
        for step in 1...30 { #expect(follower.merge([], holder: 2 + UInt64(step % 2), at: 100 * step) == [7]) }
        #expect(follower.hangs.nextExpiry == Instant.zero.advanced(by: .milliseconds(3100)))
        #expect(follower.merge([], holder: 1, at: 3100).isEmpty)
    }
}
