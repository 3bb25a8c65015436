internal import ClusterState
public import Wire

/// Cluster-wide proxy statistics for the last seconds and the last hour.
///
/// Each node counts the requests of its own clients and broadcasts the counts, which are summed. Every node sees
/// outages itself, so those are tracked locally.
public struct AppStatistics: Sendable {
    /// A reading of this node's counters for one upstream.
    public struct Reading: Sendable {
        let key: UpstreamKey
        let metrics: UpstreamMetrics
        let inFlight: Int
        let peak: Int
        let isDown: Bool

        /// Creates a reading. `metrics` are cumulative since startup. `peak` is the most in-flight requests since the
        /// last reading.
        public init(
            _ key: UpstreamKey, _ metrics: UpstreamMetrics, inFlight: Int = 0, peak: Int = 0, isDown: Bool = false
        ) {
            (self.key, self.metrics, self.inFlight, self.peak, self.isDown) = (key, metrics, inFlight, peak, isDown)
        }
    }

    /// The statistics of an upstream, summed over all nodes.
    public struct Total: Sendable {
        /// The number of in-flight requests.
        public fileprivate(set) var inFlight = 0
        /// The most in-flight requests in the last hour.
        public fileprivate(set) var peakInFlight = 0
        /// The highest ``rate`` of the last hour.
        public fileprivate(set) var peakRate = 0.0
        /// The metrics of the last ten seconds.
        public fileprivate(set) var recent = UpstreamMetrics()
        /// The metrics of the last hour.
        public fileprivate(set) var lastHour = UpstreamMetrics()

        /// Creates a total of zero.
        public init() {}

        /// The recent requests per second.
        public var rate: Double { Double(recent[.requests]) / Double(SlidingWindow.recent.seconds) }
    }

    /// The key of one peer's traffic report for one upstream.
    private struct PeerUpstream: Hashable {
        let reporter: NodeID
        let key: UpstreamKey
    }

    /// The totals as of the last update, for each upstream, each request queue and each app as a whole.
    public private(set) var totals: [UpstreamKey: Total] = [:]
    private var windows: [UpstreamKey: (recent: SlidingWindow, hour: SlidingWindow)] = [:]
    private var histories: [UpstreamKey: PeakAndOutageHistory] = [:]
    /// The latest traffic that each other node has reported for each upstream.
    private var peerTraffic = ExpiringStates<PeerUpstream, UpstreamTraffic>(lifetime: Self.reportLifetime.hour)
    private var lastBroadcast: Instant?
    /// Whether the last broadcast showed traffic. If so, one more follows at once to report that it has stopped.
    private var wasBusy = false

    /// The interval between updates.
    public static let updateInterval = Duration.seconds(1)
    /// The interval between broadcasts while there are no requests.
    private static let idleBroadcastInterval = Duration.seconds(5)
    /// How long each part of a peer's report stays valid without a newer one, since the peer may have died.
    private static let reportLifetime = (
        inFlight: Duration.seconds(4), recent: Duration.seconds(10), hour: Duration.seconds(3600)
    )

    /// Creates empty statistics.
    public init() {}

    /// Stores traffic that another node has reported. A report may span several messages.
    public mutating func receive(_ traffic: [UpstreamTraffic], from node: NodeID, at now: Instant) {
        for entry in traffic where windows[entry.key] != nil {
            peerTraffic.update(entry, for: PeerUpstream(reporter: node, key: entry.key), at: now)
        }
    }

    /// Updates ``totals`` from local readings, and returns the traffic to broadcast now, if any.
    public mutating func update(with readings: [Reading], _ now: Instant) -> [UpstreamTraffic] {
        let previous = windows
        windows = [:]
        var localTraffic: [UpstreamTraffic] = []
        for reading in readings {
            var window = previous[reading.key] ?? (.recent, .hour)
            var traffic = UpstreamTraffic(reading.key)
            (traffic.inFlight, traffic.peakInFlight) = (
                UInt16(clamping: reading.inFlight), UInt16(clamping: reading.peak)
            )
            traffic.recent = window.recent.advance(to: reading.metrics, at: now)
            traffic.lastHour = window.hour.advance(to: reading.metrics, at: now)
            windows[reading.key] = window
            if reading.metrics != UpstreamMetrics() { localTraffic.append(traffic) }
        }
        aggregate(localTraffic + validPeerTraffic(at: now), readings, at: now)
        let isBusy = localTraffic.contains { $0.inFlight > 0 || $0.recent[.requests] > 0 || $0.recent[.rejected] > 0 }
        guard isBusy || wasBusy || lastBroadcast.map({ $0.advanced(by: Self.idleBroadcastInterval) <= now }) ?? true
        else { return [] }
        (lastBroadcast, wasBusy) = (now, isBusy)
        return localTraffic
    }

    /// Drops expired peer reports, and returns the parts of the others that are still valid.
    private mutating func validPeerTraffic(at now: Instant) -> [UpstreamTraffic] {
        peerTraffic.removeExpired(at: now)
        return peerTraffic.all.map { traffic, receivedAt in
            var traffic = traffic
            if receivedAt.advanced(by: Self.reportLifetime.inFlight) <= now {
                (traffic.inFlight, traffic.peakInFlight) = (0, 0)
            }
            if receivedAt.advanced(by: Self.reportLifetime.recent) <= now { traffic.recent = UpstreamMetrics() }
            return traffic
        }
    }

    /// Rebuilds ``totals`` from all nodes' traffic. An app counts as down while all of its upstreams are.
    private mutating func aggregate(_ all: [UpstreamTraffic], _ readings: [Reading], at now: Instant) {
        var sums: [UpstreamKey: Total] = [:]
        for traffic in all {
            let isUpstream = traffic.key != .queue(of: traffic.key.app)
            sums[traffic.key, default: Total()].add(traffic, includesInFlight: true)
            sums[.appTotal(traffic.key.app), default: Total()].add(traffic, includesInFlight: isUpstream)
        }
        var isDown: [UpstreamKey: Bool] = [:]
        for reading in readings {
            isDown[reading.key] = reading.isDown
            let appKey = UpstreamKey.appTotal(reading.key.app)
            if reading.key != .queue(of: appKey.app) { isDown[appKey] = reading.isDown && isDown[appKey] != false }
        }
        (histories, totals) = (histories.filter { isDown[$0.key] != nil }, [:])
        for (key, isDown) in isDown {
            totals[key] = histories[key, default: PeakAndOutageHistory()].record(
                sums[key] ?? Total(), isDown: isDown, at: now)
        }
    }
}

extension AppStatistics.Total {
    /// Adds one node's traffic. Its in-flight requests are added only if `includesInFlight` is set.
    fileprivate mutating func add(_ traffic: UpstreamTraffic, includesInFlight: Bool) {
        (recent, lastHour) = (recent + traffic.recent, lastHour + traffic.lastHour)
        guard includesInFlight else { return }
        inFlight += Int(traffic.inFlight)
        // The nodes' peaks need not have been simultaneous, so they are not summed.
        peakInFlight = max(peakInFlight, inFlight, Int(traffic.peakInFlight))
    }
}

/// Tracks peaks and outages, which can't be summed from the nodes' reports.
private struct PeakAndOutageHistory: Sendable {
    private var peaks: [(minute: Int64, inFlight: Int, rate: Double)] = []
    private var last: (isDown: Bool, at: Instant)?
    private var outages = UpstreamMetrics()
    private var recent = SlidingWindow.recent
    private var hour = SlidingWindow.hour

    /// Records the current state, and returns `total` extended with past peaks and outages.
    mutating func record(_ total: AppStatistics.Total, isDown: Bool, at now: Instant) -> AppStatistics.Total {
        if let last, isDown {
            outages[.downTime] += UInt64(clamping: (now.nanoseconds - last.at.nanoseconds) / 1000)
        }
        if isDown, last?.isDown != true { outages[.outages] += 1 }
        last = (isDown, now)
        let minute = now.nanoseconds / 60_000_000_000
        let peak = peaks.last?.minute == minute ? peaks.removeLast() : (minute: minute, inFlight: 0, rate: 0)
        peaks.append((minute, max(peak.inFlight, total.peakInFlight), max(peak.rate, total.rate)))
        peaks.removeAll { $0.minute < minute - 60 }
        var total = total
        (total.peakInFlight, total.peakRate) = (peaks.map(\.inFlight).max() ?? 0, peaks.map(\.rate).max() ?? 0)
        total.recent = total.recent + recent.advance(to: outages, at: now)
        total.lastHour = total.lastHour + hour.advance(to: outages, at: now)
        return total
    }
}
