public import Wire

/// What the apps do for the visitors of all nodes, now and in the last hour.
///
/// Each node counts for its own visitors and tells the others, so those numbers are added up. All nodes see when a copy is down, so
/// each keeps track of that by itself.
public struct AppStatistics: Sendable {
    /// What this node has counted of a copy.
    public struct Reading: Sendable {
        let key: UpstreamKey
        let metrics: UpstreamMetrics
        let inFlight: Int
        let peak: Int
        let isDown: Bool

        /// `numbers` are those since the node's start. `peak`: the most requests that were under way since the last reading.
        public init(
            _ key: UpstreamKey, _ metrics: UpstreamMetrics, inFlight: Int = 0, peak: Int = 0, isDown: Bool = false
        ) {
            (self.key, self.metrics, self.inFlight, self.peak, self.isDown) = (key, metrics, inFlight, peak, isDown)
        }
    }

    /// What a copy does for the visitors of all nodes.
    public struct Total: Sendable {
        /// How many requests it is answering.
        public fileprivate(set) var inFlight = 0
        /// The most that these were in the last hour.
        public fileprivate(set) var peakInFlight = 0
        /// The highest ``rate`` of the last hour.
        public fileprivate(set) var peakRate = 0.0
        /// What it did in the last seconds.
        public fileprivate(set) var recent = UpstreamMetrics()
        /// What it did in the last hour.
        public fileprivate(set) var lastHour = UpstreamMetrics()

        /// Nothing done.
        public init() {}

        /// Requests a second.
        public var rate: Double { Double(recent[.requests]) / Double(SlidingWindow.recent.seconds) }
    }

    /// The sums as of the last look: for each copy, each line and each whole app.
    public private(set) var totals: [UpstreamKey: Total] = [:]
    private var windows: [UpstreamKey: (recent: SlidingWindow, hour: SlidingWindow)] = [:]
    private var histories: [UpstreamKey: PeakAndOutageHistory] = [:]
    /// What each other node has said, and when.
    private var peerTraffic: [NodeID: [UpstreamKey: (traffic: UpstreamTraffic, at: Instant)]] = [:]
    private var lastBroadcast: Instant?
    private var wasBusy = false

    /// Between two looks.
    public static let updateInterval = Duration.seconds(1)
    /// Between two reports to the others while there are no requests.
    private static let idleBroadcastInterval = Duration.seconds(5)
    /// How long each part of a report counts if no other follows: its node may have died.
    private static let reportLifetime = (
        underWay: Duration.seconds(4), recent: Duration.seconds(10), hour: Duration.seconds(3600)
    )

    /// Nothing counted yet.
    public init() {}

    /// Another node says this of its visitors. It comes in parts.
    public mutating func receive(_ traffic: [UpstreamTraffic], from node: NodeID, at now: Instant) {
        for entry in traffic where windows[entry.key] != nil {
            peerTraffic[node, default: [:]][entry.key] = (entry, now)
        }
    }

    /// Brings ``totals`` up to date, and returns what the other nodes are to be told now.
    public mutating func update(with readings: [Reading], _ now: Instant) -> [UpstreamTraffic] {
        let previous = windows
        windows = [:]
        var localTraffic: [UpstreamTraffic] = []
        for reading in readings {
            var window = previous[reading.key] ?? (.recent, .hour)
            var traffic = UpstreamTraffic(reading.key)
            (traffic.inFlight, traffic.peak) = (UInt16(clamping: reading.inFlight), UInt16(clamping: reading.peak))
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

    /// What still counts of the others' reports.
    private mutating func validPeerTraffic(at now: Instant) -> [UpstreamTraffic] {
        peerTraffic = peerTraffic.mapValues { $0.filter { now < $0.value.at.advanced(by: Self.reportLifetime.hour) } }
        return peerTraffic.values.flatMap(\.values).map { traffic, at in
            var traffic = traffic
            if at.advanced(by: Self.reportLifetime.underWay) <= now { (traffic.inFlight, traffic.peak) = (0, 0) }
            if at.advanced(by: Self.reportLifetime.recent) <= now { traffic.recent = UpstreamMetrics() }
            return traffic
        }
    }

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
            let whole = UpstreamKey.appTotal(reading.key.app)
            if reading.key != .queue(of: whole.app) { isDown[whole] = reading.isDown && isDown[whole] != false }
        }
        (histories, totals) = (histories.filter { isDown[$0.key] != nil }, [:])
        for (key, isDown) in isDown {
            totals[key] = histories[key, default: PeakAndOutageHistory()].record(
                sums[key] ?? Total(), isDown: isDown, at: now)
        }
    }
}

extension AppStatistics.Total {
    /// `includesInFlight`: what is under way there counts here, too.
    fileprivate mutating func add(_ traffic: UpstreamTraffic, includesInFlight: Bool) {
        (recent, lastHour) = (recent + traffic.recent, lastHour + traffic.lastHour)
        guard includesInFlight else { return }
        inFlight += Int(traffic.inFlight)
        // Peaks between two looks need not have come at the same time, so they don't add up.
        peakInFlight = max(peakInFlight, inFlight, Int(traffic.peak))
    }
}

/// What can't be added up from the nodes' reports: peaks and outages.
private struct PeakAndOutageHistory: Sendable {
    private var peaks: [(minute: Int64, underWay: Int, rate: Double)] = []
    private var last: (isDown: Bool, at: Instant)?
    private var outages = UpstreamMetrics()
    private var recent = SlidingWindow.recent
    private var hour = SlidingWindow.hour

    /// Notes how it stands now, and returns that together with what came before.
    mutating func record(_ total: AppStatistics.Total, isDown: Bool, at now: Instant) -> AppStatistics.Total {
        if let last, isDown {
            outages[.downTime] += UInt64(clamping: (now.nanoseconds - last.at.nanoseconds) / 1000)
        }
        if isDown, last?.isDown != true { outages[.outages] += 1 }
        last = (isDown, now)
        let minute = now.nanoseconds / 60_000_000_000
        let peak = peaks.last?.minute == minute ? peaks.removeLast() : (minute: minute, underWay: 0, rate: 0)
        peaks.append((minute, max(peak.underWay, total.peakInFlight), max(peak.rate, total.rate)))
        peaks.removeAll { $0.minute < minute - 60 }
        var total = total
        (total.peakInFlight, total.peakRate) = (peaks.map(\.underWay).max() ?? 0, peaks.map(\.rate).max() ?? 0)
        total.recent = total.recent + recent.advance(to: outages, at: now)
        total.lastHour = total.lastHour + hour.advance(to: outages, at: now)
        return total
    }
}
