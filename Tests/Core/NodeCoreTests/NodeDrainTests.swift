import Balancing
import NodeCore
import Testing
import Wire

@Suite("When a drain or a graceful stop is finished")
struct NodeDrainTests {
    /// A node without floating addresses, so that no handover delays its stop.
    private func runningBench() -> Bench {
        let configuration = Node.Configuration(
            name: "node", httpPort: 80, sealingKeys: SealingKeys(Bench.key), floatingAddresses: [], priority: 100,
            interval: 2)
        var bench = Bench(peers: [1], configuration: configuration)
        bench.run(for: .seconds(2))
        return bench
    }

    /// A node that serves an app to a peer, and has started a graceful stop.
    private func stoppingBench() -> Bench {
        var bench = runningBench()
        bench.call { node, now in node.reportApps([UpstreamReport(app: "book", load: 0)], at: now) }
        bench.call { node, now in (node.prepareToStop(drainTimeout: .seconds(10), at: now) ?? []) + node.stop(at: now) }
        return bench
    }

    /// Reports the requests in flight, and returns whether `isBusy` has changed.
    @discardableResult
    private func report(requests: Int, to bench: inout Bench) -> Bool {
        var hasChanged = false
        bench.call { node, now in
            hasChanged = node.reportRequestsInFlight(requests, at: now)
            return []
        }
        return hasChanged
    }

    @Test("a node in service is busy even without requests")
    func inService() {
        var bench = runningBench()
        let changes = [0, 0].map { report(requests: $0, to: &bench) }
        #expect(changes == [false, false] && bench.node.isBusy)
    }

    @Test("a draining node is idle after its last request, and busy again when it resumes")
    func draining() {
        var bench = runningBench()
        bench.call { node, now in node.setDraining(true, at: now) }
        // The first report is ignored, because the web server hasn't counted yet.
        let changes = [0, 2, 0, 0].map { report(requests: $0, to: &bench) }
        #expect(changes == [false, false, true, false] && !bench.node.isBusy)
        bench.call { node, now in node.setDraining(false, at: now) }
        let hasChanged = report(requests: 0, to: &bench)
        #expect(hasChanged && bench.node.isBusy)
    }

    @Test("a report is due every 100 ms")
    func reportInterval() {
        var bench = runningBench()
        report(requests: 0, to: &bench)
        #expect(!bench.node.isDrainReportDue(at: bench.now.advanced(by: .milliseconds(99))))
        #expect(bench.node.isDrainReportDue(at: bench.now.advanced(by: .milliseconds(100))))
    }

    @Test("a drained node stays idle when it gets a new ID")
    func newIdentity() {
        var bench = runningBench()
        bench.call { node, now in node.setDraining(true, at: now) }
        for _ in 0..<2 { report(requests: 0, to: &bench) }
        var successor = Bench().node
        successor.inheritReports(from: bench.node)
        #expect(!successor.isBusy)
    }

    @Test("a node that gets no connections from peers needs no shutdown drain, and has a second to stop")
    func noShutdownDrain() {
        let bench = runningBench()
        var node = bench.node
        let actions = node.prepareToStop(drainTimeout: .seconds(10), at: bench.now)
        #expect(actions == nil && node.stopDeadline == bench.now.advanced(by: .seconds(1)))
    }

    @Test("a stop times out 200 ms after the drain timeout")
    func stopTimeout() {
        let bench = stoppingBench()
        #expect(!bench.node.hasStopTimedOut(at: bench.now.advanced(by: .milliseconds(10_199))))
        #expect(bench.node.hasStopTimedOut(at: bench.now.advanced(by: .milliseconds(10_200))))
    }

    @Test("postponing extends a stop, but neither shortens nor starts one")
    func postponing() {
        let bench = stoppingBench()
        var (stopping, running) = (bench.node, runningBench().node)
        let later = bench.now.advanced(by: .seconds(20))
        for deadline in [later, bench.now] {
            stopping.postponeStop(until: deadline)
            running.postponeStop(until: deadline)
        }
        #expect(stopping.stopDeadline == later)
        #expect(running.stopDeadline == nil && !running.hasStopTimedOut(at: later))
    }

    @Test("a shutdown drain lasts at least 300 ms")
    func minDuration() {
        var bench = stoppingBench()
        bench.run(for: .milliseconds(299))
        bench.call { node, now in node.reportOpenConnections(0, tunnels: 0, at: now) }
        #expect(!bench.node.isStopped)
        bench.run(for: .milliseconds(1))
        bench.call { node, now in node.reportOpenConnections(0, tunnels: 0, at: now) }
        #expect(bench.node.isStopped)
    }

    @Test(
        "a stopping node waits for connections, tunnels and an unknown count",
        arguments: [(1, 0), (0, 1), (nil, 0)] as [(Int?, Int)])
    func openConnections(connections: Int?, tunnels: Int) {
        var bench = stoppingBench()
        bench.run(for: .seconds(2))
        bench.call { node, now in node.reportOpenConnections(connections, tunnels: tunnels, at: now) }
        #expect(!bench.node.isStopped)
        bench.call { node, now in node.reportOpenConnections(0, tunnels: 0, at: now) }
        #expect(bench.node.isStopped)
    }

    @Test("an immediate stop doesn't wait for the shutdown drain")
    func immediateStop() {
        var bench = stoppingBench()
        bench.call { node, now in node.stopNow(at: now) }
        #expect(bench.node.isStopped)
    }
}
