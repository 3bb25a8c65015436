import Glibc
import Synchronization
import Testing

@testable import Releases

struct BackgroundWorkersTests {
    @Test(arguments: [0, 1, 3]) func resultsKeepTheirOrder(threads: Int) {
        #expect(BackgroundWorkers(count: threads).map(Array(0..<100)) { $0 * 2 } == (0..<100).map { $0 * 2 })
    }

    @Test func theThreadsRunAtOnceWithALowerPriority() {
        let (own, running) = (nice(0), Counter())
        let seen = BackgroundWorkers(count: 3).map([1, 2, 3]) { _ in
            running.value.add(1, ordering: .relaxed)
            for _ in 0..<60_000 where running.value.load(ordering: .relaxed) < 3 { usleep(1000) }
            return [running.value.load(ordering: .relaxed), nice(0)]
        }
        #expect(seen == Array(repeating: [3, min(19, own + BackgroundWorkers.niceness)], count: 3))
        #expect(nice(0) == own)
    }

    private final class Counter: Sendable { let value = Atomic<Int32>(0) }
}
