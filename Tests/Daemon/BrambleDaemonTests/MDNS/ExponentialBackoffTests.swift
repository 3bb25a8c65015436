import Testing
import Wire

@testable import BrambleDaemon

struct ExponentialBackoffTests {
    @Test("pauses double, end at the longest, and are up to twice that by chance")
    func grows() {
        var random = SeededGenerator(seed: 7)
        var pauses = ExponentialBackoff(initialDelay: .seconds(1), maxDelay: .seconds(60))
        for base in [1, 2, 4, 8, 16, 32, 60, 60] + [Int](repeating: 60, count: 100) {
            let pause = pauses.nextDelay(&random)
            #expect((Duration.seconds(base)...Duration.seconds(2 * base)).contains(pause))
        }
        pauses.reset()
        #expect(pauses.nextDelay(&random) <= .seconds(2))
    }
}
