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

    @Test("a replica counts at the right age, and only when its session has ended")
    func replica() throws {
        let node = NodeID(high: 0, low: 1)
        let (old, new) = (Session(node: node, bootCounter: 1, salt: 5), Session(node: node, bootCounter: 2, salt: 6))
        var replicas = TrafficReplicas()
        for time in stride(from: 0, through: 600, by: 10) {
            if time == 90 || time == 100 { replicas.add([4, 1], from: old, at: second(time)) }
            if time == 570 { replicas.add([50], from: new, at: second(time)) }
            replicas.record(at: second(time))
        }
        #expect(replicas.series(.hour, present: [old, new], at: second(600)).isEmpty)
        var own = TrafficHistory(at: second(590)).series(.hour, current: [3], at: second(600))
        for series in replicas.series(.hour, present: [new], at: second(600)) { own.add(series) }
        #expect(own.steps.filter { !$0.isEmpty } == [[3], [8, 2]] && own.steps[8] == [8, 2])
        #expect(own.coveredSeconds == 510)
        let message = TelemetryMessage.traffic(increase: [4, 1], bootCounter: 1, salt: 5)
        #expect(try TelemetryMessage(decoding: message.bytes) == message)
    }

    @Test("each node keeps the replica of one other, and only a few sessions for a day")
    func replicaLimits() {
        let nodes = (0..<50).map { NodeID(high: 0, low: $0) }
        #expect(nodes.map { TrafficReplicas.keeper(for: $0, among: nodes) } == nodes.dropFirst() + [nodes[0]])
        #expect(TrafficReplicas.keeper(for: nodes[0], among: [nodes[0]]) == nil)
        var replicas = TrafficReplicas()
        for node in nodes { replicas.add([1], from: Session(node: node, bootCounter: 1, salt: 1), at: second(0)) }
        #expect(replicas.series(.day, present: [], at: second(1)).count == TrafficReplicas.maxCount)
        replicas.record(at: second(86401))
        #expect(replicas.series(.day, present: [], at: second(86401)).isEmpty)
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
