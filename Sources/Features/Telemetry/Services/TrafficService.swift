internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Synchronization
internal import WebServer
internal import Wire

/// Samples the web server's counters, backs them up on a peer, and adds up the series of all nodes on demand.
final class TrafficService: Sendable {
    /// In a cluster with more members than this, a report is reused for some time, which limits the cost of polling.
    private static let reuse = (minMembers: 10, time: Duration.seconds(30))

    private let context: any FeatureContext
    private let replicas = Mutex(TrafficReplicas())
    /// The counters up to which the peers have replicas.
    private let backedUp = Mutex<[UInt64]>([])
    private let history = Mutex(TrafficHistory(at: MonotonicClock.now()))
    private let reports = Mutex<[TrafficRange: (report: TrafficReport, at: Instant)]>([:])

    init(_ context: any FeatureContext) { self.context = context }

    /// Takes a sample if one is due. Call it about once a second.
    func tick(at now: Instant) {
        guard history.withLock({ $0.nextSampleAt }) <= now, let counters else { return }
        history.withLock { $0.record(counters, at: now) }
        replicas.withLock { $0.record(at: now) }
        replicate(counters)
    }

    /// Adds an increase of a peer's counters to its replica.
    func receive(_ increase: [UInt32], from session: Session) {
        replicas.withLock { $0.add(increase, from: session, at: MonotonicClock.now()) }
    }

    /// Returns this node's series, plus its replicas of the peers that are gone or have restarted.
    func localSeries(_ range: TrafficRange) -> TrafficSeries {
        let now = MonotonicClock.now()
        let present = context.node.view.node?.members.filter(\.state.isPresent).map(\.session) ?? []
        var series = history.withLock { $0 }.series(range, current: counters ?? [], at: now)
        for replica in replicas.withLock({ $0 }).series(range, present: present, at: now) { series.add(replica) }
        return series
    }

    /// Returns the traffic of all nodes.
    func report(_ range: TrafficRange) async -> TrafficReport {
        let now = MonotonicClock.now()
        if let last = reports.withLock({ $0[range] }), last.at.duration(to: now) < Self.reuse.time {
            return last.report
        }
        var totals = TrafficTotals(range, latencyBounds: ResponseCounts.latencyBoundsInMilliseconds)
        totals.add(localSeries(range))
        let peers = await PeerReplies(to: TelemetryRequest(.localTraffic, range: range), context, part: \.series)
        for (series, _) in peers.replies { totals.add(series) }
        let report = totals.report(missingNodes: peers.missingNodes)
        let isReused = peers.replies.count >= Self.reuse.minMembers
        reports.withLock { $0[range] = isReused ? (report, now) : nil }
        return report
    }

    /// Sends what the counters have gained to one peer. Without a peer it is dropped, because it would get a later time.
    private func replicate(_ counters: [UInt64]) {
        let before = backedUp.withLock { $0 }
        backedUp.withLock { $0 = counters }
        let increase = counters.indices.map { index in
            UInt32(clamping: counters[index] - min(counters[index], index < before.count ? before[index] : 0))
        }
        guard increase.contains(where: { $0 > 0 }), let node = context.node.view.node else { return }
        // Alerts and telemetry came with the same version.
        let peers = node.members.filter { $0.state == .alive && $0.info.sendsAlerts }.map(\.id)
        guard let keeper = TrafficReplicas.keeper(for: node.session.node, among: peers) else { return }
        let message = TelemetryMessage.traffic(
            increase: increase, bootCounter: node.session.bootCounter, salt: node.session.salt)
        context.telemetry.send(message.bytes, to: [keeper])
    }

    /// The counters in the order of `TrafficSeries`; nil without a web server.
    private var counters: [UInt64]? {
        context.telemetry.responseCounts.map { [$0.total, $0.serverErrors, $0.clientErrors] + $0.latencies }
    }
}
