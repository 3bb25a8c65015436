import Testing
import Wire

@testable import HomeRecords
@testable import Homes

struct PieceQueueTests {
    private var queue = PieceQueue()
    private let fast = HomeID(1)
    private let slow = HomeID(2)
    private let step = UInt64(ObjectMessage.maxBatchSize)

    private mutating func assign(to home: HomeID, after delay: Duration = .zero) -> PieceQueue.Batch? {
        queue.assign(to: home, at: Instant.zero.advanced(by: delay))
    }

    @Test("small objects share a request, and stored pieces of a large one are left out")
    mutating func batches() {
        let step = step
        queue.add(position: 0, size: 0)
        queue.add(position: 1, size: 10)
        queue.add(position: 2, size: 2 * step + 5) { $0.offset == step }
        let batches = (0..<4).map { _ in assign(to: fast)?.pieces.map { [$0.position, Int($0.offset), $0.count] } }
        #expect(batches == [[[0, 0, 0], [1, 0, 10]], [[2, 0, Int(step)]], [[2, 2 * Int(step), 5]], nil])
    }

    @Test("another home gets a request only when it has stalled or failed, and only the first response counts")
    mutating func stalled() throws {
        queue.add(position: 0, size: 1)
        let assigned = assign(to: slow)
        let batch = try #require(assigned)
        let (early, own) = (assign(to: fast), assign(to: slow, after: PieceQueue.stallTimeout))
        #expect(early == nil && own == nil)
        let late = assign(to: fast, after: PieceQueue.stallTimeout)
        queue.cancel(batch, of: slow)
        queue.cancel(batch, of: fast)
        let retried = assign(to: slow)
        #expect(late == batch && retried == batch)
        let responses = [queue.receive(batch), queue.receive(batch)]
        #expect(responses == [true, false])
    }
}
