import Balancing
import Testing
import Wire

@Suite("What the copies of an app have done")
struct UpstreamMetricsTests {
    private static func minute(_ minute: Int) -> Instant { Instant(nanoseconds: Int64(minute) * 60_000_000_000 + 5) }

    private static func numbers(_ requests: UInt64) -> UpstreamMetrics {
        var numbers = UpstreamMetrics()
        (numbers[.requests], numbers[.bytesSent], numbers.latencies.counts[3]) = (requests, requests * 100, requests)
        return numbers
    }

    @Test("the last hour has what came in the last sixty minutes, and not what came before")
    func lastHour() {
        var hour = SlidingWindow.hour
        // One request more in each minute than in the one before.
        var sum: UInt64 = 0
        for minute in 0...200 {
            let numbers = hour.advance(to: Self.numbers(sum), at: Self.minute(minute))
            let first = UInt64(max(0, minute - 60))
            #expect(numbers == Self.numbers(sum - first * (first + 1) / 2), "minute \(minute)")
            sum += UInt64(minute + 1)
        }
    }

    @Test("a share of the answers began within the time that is named")
    func latencies() {
        var latencies = UpstreamLatencyHistogram()
        #expect(latencies.microseconds(atQuantile: 0.5) == nil)
        for time: UInt64 in 1...100 {
            latencies.counts[UpstreamLatencyHistogram.bucketIndex(microseconds: time * 1000)] += 1
        }
        #expect(latencies.total == 100)
        for share in [0.1, 0.5, 0.95, 1] {
            let time = latencies.microseconds(atQuantile: share) ?? 0
            #expect(abs(Double(time) - share * 100_000) <= 1000, "\(share): \(time)")
        }
        latencies.counts[UpstreamLatencyHistogram.bucketIndex(microseconds: 60_000_000)] += 900
        #expect(latencies.microseconds(atQuantile: 0.9) == 10_000_000)
    }

    @Test("what nodes tell each other comes through as it was, in datagrams that fit")
    func messages() throws {
        var traffic = (1...40).map { (number: UInt64) in
            var copy = UpstreamTraffic(
                UpstreamKey(app: String(repeating: "x", count: 32), node: NodeID(high: number, low: .max)))
            (copy.inFlight, copy.peakInFlight, copy.recent, copy.lastHour) = (
                3, 7, Self.numbers(number), Self.numbers(1 << number)
            )
            return copy
        }
        for count in UpstreamMetrics.Counter.allCases { traffic[9].lastHour[count] = .max }
        traffic[9].lastHour.latencies.counts = traffic[9].lastHour.latencies.counts.map { _ in .max }
        traffic[9].recent = traffic[9].lastHour
        let messages = UpstreamTraffic.encodeMessages(of: traffic)
        #expect(messages.count < 12 && messages.allSatisfy { $0.count <= 1100 })
        #expect(try messages.flatMap { try UpstreamTraffic.decode($0[...]) } == traffic)
        #expect(throws: DecodeError.self) { try UpstreamTraffic.decode(messages[0].dropLast()) }
    }

    @Test("one request in five may be repeated, and what was saved up when a copy dies")
    func budget() {
        var budget = RetryBudget(at: Self.minute(0))
        var taken = (1...1000).count { _ in budget.acquire(totalRequests: 0, at: Self.minute(0)) }
        #expect(taken == 500)
        taken = (1...1000).count { number in budget.acquire(totalRequests: UInt64(number), at: Self.minute(0)) }
        #expect(taken == 200)
        let isFull = budget.acquire(totalRequests: 1000, at: Self.minute(1))
        #expect(isFull)
    }
}
