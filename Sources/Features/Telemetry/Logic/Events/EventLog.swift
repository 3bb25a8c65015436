internal import ControlAPI

/// A node's latest events, oldest first.
///
/// Times are positions in milliseconds on a timeline that advances only while the daemon runs. So the age of an event
/// from before the last start is only a lower bound, unless both its date and the current date are known.
struct EventLog: Hashable, Sendable {
    /// An event with its time.
    struct Entry: Hashable, Sendable {
        /// The event.
        let event: LoggedEvent
        /// Its position on the timeline.
        let position: Int64
        /// Its date in milliseconds since 1970, if known.
        var date: Int64?
        /// Whether the daemon has restarted since.
        var isFromEarlierRun = false

        /// Sets the date from the current one, if it is missing and the timeline has no gap since.
        mutating func setDate(from now: Int64, at current: Int64) {
            if date == nil, !isFromEarlierRun { date = now - (current - position) }
        }
    }

    /// The maximum number of events.
    static let maxCount = 1000

    /// The events, oldest first.
    private(set) var entries: [Entry]

    /// Creates a log from entries in any order. Of those with the same ID, the first is kept.
    init(_ unordered: [Entry] = []) {
        var ids = Set<UInt64>()
        entries = unordered.filter { ids.insert($0.event.id).inserted }.sorted { $0.position < $1.position }
        trim()
    }

    /// Whether an event of this run has no date yet.
    var lacksDates: Bool { entries.contains { $0.date == nil && !$0.isFromEarlierRun } }

    /// Adds an entry. Returns false if the log has that event already.
    mutating func insert(_ entry: Entry) -> Bool {
        guard !entries.contains(where: { $0.event.id == entry.event.id }) else { return false }
        entries.insert(entry, at: entries.lastIndex { $0.position <= entry.position }.map { $0 + 1 } ?? 0)
        trim()
        return true
    }

    /// Gives the events of this run their dates.
    mutating func setDates(from now: Int64, at position: Int64) {
        for index in entries.indices { entries[index].setDate(from: now, at: position) }
    }

    /// Drops the oldest events of the most frequent kinds, so that a flood of one kind doesn't displace the others.
    private mutating func trim() {
        guard entries.count > Self.maxCount else { return }
        var kept: [ClusterEvent.Kind: Int] = [:]
        for entry in entries { kept[entry.event.kind, default: 0] += 1 }
        var dropped: [ClusterEvent.Kind: Int] = [:]
        for _ in Self.maxCount..<entries.count {
            guard let kind = ClusterEvent.Kind.allCases.max(by: { kept[$0] ?? 0 < kept[$1] ?? 0 }) else { break }
            kept[kind, default: 0] -= 1
            dropped[kind, default: 0] += 1
        }
        entries = entries.filter { entry in
            dropped[entry.event.kind, default: 0] -= 1
            return dropped[entry.event.kind, default: 0] < 0
        }
    }

    /// Returns the events as seen at a position, newest first.
    /// - Parameter date: The current date in milliseconds since 1970, if the clock is set.
    func events(at position: Int64, date: Int64?) -> [ClusterEvent] {
        // The time for which the daemon is known to have been stopped since the entry.
        var downtime: Int64 = 0
        return entries.reversed().map { entry in
            let runningTime = max(0, position - entry.position)
            var (age, isApproximate) = (runningTime, entry.isFromEarlierRun)
            if entry.isFromEarlierRun {
                if let date, let then = entry.date {
                    (downtime, isApproximate) = (max(0, date - then - runningTime), false)
                }
                age += downtime
            }
            return ClusterEvent(entry, ageMilliseconds: age, isApproximate: isApproximate)
        }
    }
}

extension ClusterEvent {
    /// Describes an entry of the log.
    init(_ entry: EventLog.Entry, ageMilliseconds: Int64, isApproximate: Bool = false) {
        let event = entry.event
        self.init(
            id: LoggedEvent.format(id: event.id), kind: event.kind, level: event.level, node: event.node,
            text: event.text, ageMilliseconds: ageMilliseconds, time: entry.date.map { $0 / 1000 },
            isApproximate: isApproximate)
    }
}
