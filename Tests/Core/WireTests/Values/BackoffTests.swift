import Testing
import Wire

@Suite("Exponential backoff")
struct BackoffTests {
    private let policy = Backoff(from: .seconds(1), to: .seconds(60))
    private let delays: [Duration] = [1, 2, 4, 8, 16, 32, 60, 60].map { (seconds: Int) in .seconds(seconds) }

    @Test("the delay doubles up to the limit, and starts again after a reset")
    func doublesAndResets() {
        var backoff = policy
        #expect(backoff.last == nil && backoff.current == .seconds(1))
        for expected in delays {
            let delay = backoff.next()
            #expect(delay == expected && backoff.last == expected && backoff.current == expected)
        }
        backoff.reset()
        #expect(backoff == policy)
    }

    @Test("a count or the previous delay gives the same delays")
    func withoutState() {
        #expect(delays.indices.map { policy.delay(doublings: $0) } == delays)
        #expect(policy.delay(after: nil) == .seconds(1))
        #expect(delays.dropLast().map { policy.delay(after: $0) } == Array(delays.dropFirst()))
    }

    @Test("no delay exceeds the limit")
    func limit() {
        #expect(Backoff(from: .seconds(9), to: .seconds(2)).delay(after: nil) == .seconds(2))
        #expect(policy.delay(after: .seconds(3600)) == .seconds(60))
    }

    @Test("extreme counts and durations don't overflow")
    func extremes() {
        #expect(policy.delay(doublings: .min) == .seconds(1))
        #expect(policy.delay(doublings: .max) == .seconds(60))
        #expect(Backoff(from: .zero, to: .seconds(1)).delay(doublings: .max) == .zero)
        let longest = Duration.seconds(Int64.max) * 18
        #expect(Backoff(from: .nanoseconds(1), to: longest).delay(doublings: .max) == longest)
    }

    @Test("jitter adds up to the duration itself, and depends only on the seed")
    func jitter() {
        var (first, second) = (SeededGenerator(seed: 7), SeededGenerator(seed: 7))
        let samples = (0..<100).map { _ in Duration.seconds(1).addingJitter(using: &first) }
        let repeated = (0..<100).map { _ in Duration.seconds(1).addingJitter(using: &second) }
        #expect(samples == repeated && Set(samples).count > 1)
        #expect(samples.allSatisfy { $0 >= .seconds(1) && $0 <= .seconds(2) })
    }
}
