public import Wire

/// What the apps do for the visitors of all nodes, now and in the last hour.
///
/// Each node counts for its own visitors and tells the others, so those numbers are added up. All nodes see when a copy is down, so
/// each keeps track of that by itself.
public struct AppStatistics: Sendable {
    /// What this node has counted of a copy.
    public struct Reading: Sendable {
        let key: CopyKey
        let numbers: CopyNumbers
        let underWay: Int
        let peak: Int
        let isDown: Bool

        /// `numbers` are those since the node's start. `peak`: the most requests that were under way since the last reading.
        public init(_ key: CopyKey, _ numbers: CopyNumbers, underWay: Int = 0, peak: Int = 0, isDown: Bool = false) {
            (self.key, self.numbers, self.underWay, self.peak, self.isDown) = (key, numbers, underWay, peak, isDown)
        }
    }

    /// What a copy does for the visitors of all nodes.
    public struct Total: Sendable {
        /// How many requests it is answering.
        public fileprivate(set) var underWay = 0
        /// The most that these were in the last hour.
        public fileprivate(set) var mostUnderWay = 0
        /// The highest ``rate`` of the last hour.
        public fileprivate(set) var highestRate = 0.0
        /// What it did in the last seconds.
        public fileprivate(set) var recent = CopyNumbers()
        /// What it did in the last hour.
        public fileprivate(set) var hour = CopyNumbers()

        /// Nothing done.
        public init() {}

        /// Requests a second.
        public var rate: Double { Double(recent[.requests]) / Double(SlidingSum.recent.seconds) }
    }

    /// The sums as of the last look: for each copy, each line and each whole app.
    public private(set) var totals: [CopyKey: Total] = [:]
    private var windows: [CopyKey: (recent: SlidingSum, hour: SlidingSum)] = [:]
    private var histories: [CopyKey: History] = [:]
    /// What each other node has said, and when.
    private var heard: [NodeID: [CopyKey: (traffic: CopyTraffic, at: Instant)]] = [:]
    private var toldAt: Instant?
    private var wasBusy = false

    /// Between two looks.
    public static let pause = Duration.seconds(1)
    /// Between two reports to the others while there are no requests.
    private static let idlePause = Duration.seconds(5)
    /// How long each part of a report counts if no other follows: its node may have died.
    private static let memory = (
        underWay: Duration.seconds(4), recent: Duration.seconds(10), hour: Duration.seconds(3600)
    )

    /// Nothing counted yet.
    public init() {}

    /// Another node says this of its visitors. It comes in parts.
    public mutating func hear(_ traffic: [CopyTraffic], from node: NodeID, at now: Instant) {
        for copy in traffic where windows[copy.key] != nil { heard[node, default: [:]][copy.key] = (copy, now) }
    }

    /// Brings ``totals`` up to date, and returns what the other nodes are to be told now.
    public mutating func look(at readings: [Reading], _ now: Instant) -> [CopyTraffic] {
        let former = windows
        windows = [:]
        var own: [CopyTraffic] = []
        for reading in readings {
            var window = former[reading.key] ?? (.recent, .hour)
            var traffic = CopyTraffic(reading.key)
            (traffic.underWay, traffic.peak) = (UInt16(clamping: reading.underWay), UInt16(clamping: reading.peak))
            traffic.recent = window.recent.numbers(upTo: reading.numbers, at: now)
            traffic.hour = window.hour.numbers(upTo: reading.numbers, at: now)
            windows[reading.key] = window
            if reading.numbers != CopyNumbers() { own.append(traffic) }
        }
        sum(own + others(at: now), readings, at: now)
        let isBusy = own.contains { $0.underWay > 0 || $0.recent[.requests] > 0 || $0.recent[.turnedAway] > 0 }
        guard isBusy || wasBusy || toldAt.map({ $0.advanced(by: Self.idlePause) <= now }) ?? true else { return [] }
        (toldAt, wasBusy) = (now, isBusy)
        return own
    }

    /// What still counts of the others' reports.
    private mutating func others(at now: Instant) -> [CopyTraffic] {
        heard = heard.mapValues { $0.filter { now < $0.value.at.advanced(by: Self.memory.hour) } }
        return heard.values.flatMap(\.values).map { traffic, at in
            var traffic = traffic
            if at.advanced(by: Self.memory.underWay) <= now { (traffic.underWay, traffic.peak) = (0, 0) }
            if at.advanced(by: Self.memory.recent) <= now { traffic.recent = CopyNumbers() }
            return traffic
        }
    }

    private mutating func sum(_ all: [CopyTraffic], _ readings: [Reading], at now: Instant) {
        var sums: [CopyKey: Total] = [:]
        for traffic in all {
            let isRunning = traffic.key != .line(of: traffic.key.app)
            sums[traffic.key, default: Total()].add(traffic, isRunning: true)
            sums[.whole(traffic.key.app), default: Total()].add(traffic, isRunning: isRunning)
        }
        var isDown: [CopyKey: Bool] = [:]
        for reading in readings {
            isDown[reading.key] = reading.isDown
            let whole = CopyKey.whole(reading.key.app)
            if reading.key != .line(of: whole.app) { isDown[whole] = reading.isDown && isDown[whole] != false }
        }
        (histories, totals) = (histories.filter { isDown[$0.key] != nil }, [:])
        for (key, isDown) in isDown {
            totals[key] = histories[key, default: History()].note(sums[key] ?? Total(), isDown: isDown, at: now)
        }
    }
}

extension AppStatistics.Total {
    /// `isRunning`: what is under way there counts here, too.
    fileprivate mutating func add(_ traffic: CopyTraffic, isRunning: Bool) {
        (recent, hour) = (recent + traffic.recent, hour + traffic.hour)
        guard isRunning else { return }
        underWay += Int(traffic.underWay)
        // Peaks between two looks need not have come at the same time, so they don't add up.
        mostUnderWay = max(mostUnderWay, underWay, Int(traffic.peak))
    }
}

/// What can't be added up from the nodes' reports: peaks and outages.
private struct History: Sendable {
    private var peaks: [(minute: Int64, underWay: Int, rate: Double)] = []
    private var last: (isDown: Bool, at: Instant)?
    private var outages = CopyNumbers()
    private var recent = SlidingSum.recent
    private var hour = SlidingSum.hour

    /// Notes how it stands now, and returns that together with what came before.
    mutating func note(_ total: AppStatistics.Total, isDown: Bool, at now: Instant) -> AppStatistics.Total {
        if let last, isDown {
            outages[.downTime] += UInt64(clamping: (now.nanoseconds - last.at.nanoseconds) / 1000)
        }
        if isDown, last?.isDown != true { outages[.outages] += 1 }
        last = (isDown, now)
        let minute = now.nanoseconds / 60_000_000_000
        let peak = peaks.last?.minute == minute ? peaks.removeLast() : (minute: minute, underWay: 0, rate: 0)
        peaks.append((minute, max(peak.underWay, total.mostUnderWay), max(peak.rate, total.rate)))
        peaks.removeAll { $0.minute < minute - 60 }
        var total = total
        (total.mostUnderWay, total.highestRate) = (peaks.map(\.underWay).max() ?? 0, peaks.map(\.rate).max() ?? 0)
        total.recent = total.recent + recent.numbers(upTo: outages, at: now)
        total.hour = total.hour + hour.numbers(upTo: outages, at: now)
        return total
    }
}
