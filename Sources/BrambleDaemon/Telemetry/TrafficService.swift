internal import ControlAPI
internal import LinuxPlatform
internal import NodeCore
internal import Synchronization
internal import Telemetry
internal import WebServer
internal import Wire

/// Samples the web server's counters, and adds up the series of all nodes on demand.
final class TrafficService: Sendable {
    /// In a cluster with more members than this, a report is reused for some time, which limits the cost of polling.
    private static let reuse = (minMembers: 10, time: Duration.seconds(30))

    private let daemonState: DaemonState
    private let history = Mutex(TrafficHistory(at: MonotonicClock.now()))
    private let reports = Mutex<[TrafficRange: (report: TrafficReport, at: Instant)]>([:])

    init(daemonState: DaemonState) { self.daemonState = daemonState }

    /// Takes a sample if one is due. Call it about once a second.
    func tick(at now: Instant) {
        guard history.withLock({ $0.nextSampleAt }) <= now, let counters else { return }
        history.withLock { $0.record(counters, at: now) }
    }

    /// Returns this node's series.
    func localSeries(_ range: TrafficRange) -> TrafficSeries {
        history.withLock { $0 }.series(range, current: counters ?? [], at: MonotonicClock.now())
    }

    /// Returns the traffic of all nodes.
    func report(_ range: TrafficRange) async -> TrafficReport {
        let now = MonotonicClock.now()
        if let last = reports.withLock({ $0[range] }), last.at.duration(to: now) < Self.reuse.time {
            return last.report
        }
        var totals = TrafficTotals(range, latencyBounds: ResponseCounts.latencyBoundsInMilliseconds)
        totals.add(localSeries(range))
        let peers = await PeerReplies(to: TelemetryRequest(.localTraffic, range: range), daemonState, part: \.series)
        for (series, _) in peers.replies { totals.add(series) }
        let report = totals.report(missingNodes: peers.missingNodes)
        let isReused = peers.replies.count >= Self.reuse.minMembers
        reports.withLock { $0[range] = isReused ? (report, now) : nil }
        return report
    }

    /// The counters in the order of `TrafficSeries`; nil without a web server.
    private var counters: [UInt64]? {
        daemonState.snapshot.readResponseCounts?().map { [$0.total, $0.serverErrors, $0.clientErrors] + $0.latencies }
    }
}
