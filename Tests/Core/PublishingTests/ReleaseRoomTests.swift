import Testing

@testable import Publishing

@Suite("Room for older releases")
struct ReleaseRoomTests {
    @Test(
        "the oldest go until the others take no more than is free",
        arguments: [
            ([], 0, 0), ([10, 10], 20, 2), ([10, 10], 19, 1), ([10, 10], 0, 1), ([10, 20], 0, 1), ([30, 10], 0, 0),
            ([0, 0], 0, 2), ([10, 0, 10], 0, 2), ([.max, .max], .max, 2),
        ] as [([UInt64], UInt64, Int)])
    func kept(_ sizes: [UInt64], _ free: UInt64, _ count: Int) {
        #expect(ReleaseRetention.retainedCount(sizes: sizes, free: free) == count)
    }

    @Test(
        "what was let in may stay",
        arguments: [(0, 0), (0, 100), (50, 100), (100, 100), (7, 1 << 40)] as [(UInt64, UInt64)])
    func staying(_ used: UInt64, _ free: UInt64) {
        let limit = ReleaseRetention.fetchLimit(used: used, free: free)
        #expect(limit == 0 || ReleaseRetention.retainedCount(sizes: [used, limit], free: free - limit) == 2)
        #expect(free <= used || limit > 0 || free - used < 3)
    }
}
