import ControlAPI
import Testing
import Wire

@testable import Telemetry

@Suite("Traffic over time")
struct TrafficTests {
    /// Runs a node from `start` on its own clock, with one request in each second for which `isBusy` holds.
    private func run(start: Int = 0, seconds: Int, isBusy: (Int) -> Bool) -> (TrafficHistory, requests: UInt64) {
        var (history, requests) = (TrafficHistory(at: second(start)), UInt64(0))
        for time in 0...seconds {
            if time > 0, isBusy(time) { requests += 1 }
            if history.nextSampleAt <= second(start + time) { history.record([requests], at: second(start + time)) }
        }
        return (history, requests)
    }

    @Test("a steady load gives even steps, in bounded memory", arguments: TrafficRange.allCases)
    func steady(_ range: TrafficRange) {
        let (history, requests) = run(seconds: 100_004) { _ in true }
        let steps = history.series(range, current: [requests], at: second(100_004)).steps
        #expect(steps.count == range.stepCount)
        #expect(steps.dropFirst().allSatisfy { $0 == [UInt64(range.stepSeconds)] })
        #expect(abs(Int(steps[0][0]) - range.stepSeconds) <= range.stepSeconds / 12)
        #expect(history.sampleCount < 950)
    }

    @Test("an idle node keeps no samples, and traffic older than the range isn't counted")
    func idle() {
        #expect(run(seconds: 5000) { _ in false }.0.sampleCount == 0)
        let (history, requests) = run(seconds: 5000) { $0 < 100 }
        #expect(history.series(.hour, current: [requests], at: second(5000)).steps.allSatisfy { $0.isEmpty })
        #expect(history.series(.day, current: [requests], at: second(5000)).steps[5] == [99])
    }

    @Test("nodes with different clocks and uptimes add up by age")
    func aligned() {
        var totals = TrafficTotals(.hour, latencyBounds: [1])
        for (start, seconds) in [(0, 1000), (777_777, 433)] {
            let (history, requests) = run(start: start, seconds: seconds) { (140..<160).contains(seconds - $0) }
            totals.add(history.series(.hour, current: [requests], at: second(start + seconds)))
        }
        let report = totals.report(missingNodes: [])
        #expect(report.points.filter { $0.requests > 0 }.map(\.ageSeconds) == [120])
        #expect(report.total.requests == 40 && report.coveredSeconds == 1000)
        #expect(report.points.last?.ageSeconds == 0)
    }

    @Test("percentiles come from the sum of the histograms")
    func percentiles() throws {
        var totals = TrafficTotals(.hour, latencyBounds: [1, 10, 100])
        totals.add(TrafficSeries(steps: [[90, 0, 3, 80, 10]], coveredSeconds: 60))
        totals.add(TrafficSeries(steps: [[10, 2, 0, 0, 0, 8, 2]], coveredSeconds: 60))
        let points = totals.report(missingNodes: []).points
        let point = try #require(points.last)
        #expect([point.requests, point.errors, point.clientErrors] == [100, 2, 3])
        #expect([point.p50Milliseconds, point.p95Milliseconds, point.p99Milliseconds] == [0.625, 66.25, 100])
        #expect(points[0].p50Milliseconds == nil)
    }

    @Test("a peer's absurd series does no harm")
    func hostile() {
        var totals = TrafficTotals(.day, latencyBounds: [1])
        let steps = Array(repeating: [UInt64](repeating: .max, count: 99), count: 200)
        for _ in 0..<3 { totals.add(TrafficSeries(steps: steps, coveredSeconds: .max)) }
        let report = totals.report(missingNodes: [])
        #expect(report.points.count == 96 && report.coveredSeconds == 86400)
    }
}
