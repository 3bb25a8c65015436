internal import ControlAPI
internal import Wire

/// A node's event log, and what of it has to be written to the file.
///
/// All dates are milliseconds since 1970, or nil while the clock isn't set.
struct EventStore: Sendable {
    /// A change of the file.
    struct Write: Hashable, Sendable {
        /// The bytes to write.
        var bytes: [UInt8]
        /// Whether they replace the file. Otherwise they are appended.
        let replacesFile: Bool
    }

    /// How long an event waits for others, so that they are written together.
    static let batchDelay = Duration.seconds(2)
    /// Writes are limited to one per interval, after a burst.
    static let writeLimit = RateLimit(interval: .seconds(60), burst: 10)

    /// The events.
    private(set) var log: EventLog
    private let origin: (instant: Instant, position: Int64)
    /// The size of the file; nil if it is missing or damaged.
    private var fileSize: Int?
    private var unwritten = EventFile.encode(.start)
    private var dirtySince: Instant?
    private var writeLimit = Self.writeLimit

    /// Continues the log in a file's content, which is empty if there is no file.
    init(file bytes: [UInt8], at now: Instant) {
        let file = EventFile(decoding: bytes)
        (log, origin, fileSize) = (file.log, (now, file.endPosition), file.isIntact ? bytes.count : nil)
    }

    /// Returns the events, newest first.
    func events(at now: Instant, date: Int64?) -> [ClusterEvent] { log.events(at: position(now), date: date) }

    /// Adds an event with the time at which it happened. Returns nil if the log has it already.
    mutating func add(_ event: LoggedEvent, at instant: Instant, date: Int64?) -> EventLog.Entry? {
        let entry = EventLog.Entry(event: event, position: position(instant), date: date)
        guard log.insert(entry) else { return nil }
        append(.event(entry), at: instant)
        return entry
    }

    /// Whether `setClock` would give an event its date.
    var isWaitingForClock: Bool { log.lacksDates }

    /// Gives the events since the start their dates.
    mutating func setClock(to date: Int64, at now: Instant) {
        guard log.lacksDates else { return }
        log.setDates(from: date, at: position(now))
        append(.clock(position: position(now), date: date), at: now)
    }

    /// Returns the next write, if one is due.
    mutating func takeWrite(at now: Instant) -> Write? {
        guard let dirtySince, dirtySince.duration(to: now) >= Self.batchDelay, writeLimit.allow(at: now) else {
            return nil
        }
        return flush(at: now, date: nil)
    }

    /// Returns a write of all that is unwritten, and of how long the daemon has run.
    mutating func flush(at now: Instant, date: Int64?) -> Write {
        let end = EventFile.encode(.clock(position: position(now), date: date))
        defer { (unwritten, dirtySince) = ([], nil) }
        if let size = fileSize.map({ $0 + unwritten.count + end.count }), size <= EventFile.maxSize {
            fileSize = size
            return Write(bytes: unwritten + end, replacesFile: false)
        }
        let bytes = EventFile.header + log.entries.flatMap { EventFile.encode(.event($0)) } + end
        fileSize = bytes.count
        return Write(bytes: bytes, replacesFile: true)
    }

    /// Records that a write has failed, so that the next one replaces the file.
    mutating func writeFailed() { fileSize = nil }

    private mutating func append(_ frame: EventFile.Frame, at now: Instant) {
        dirtySince = dirtySince ?? now
        // Beyond this size, the file is replaced anyway.
        if unwritten.count <= EventFile.maxSize { unwritten += EventFile.encode(frame) }
    }

    private func position(_ instant: Instant) -> Int64 {
        origin.position + origin.instant.duration(to: instant).wholeNanoseconds / 1_000_000
    }
}

/// Allows a burst, and then one action per interval (the generic cell rate algorithm).
struct RateLimit: Sendable {
    private let interval: Duration
    private let tolerance: Duration
    private var nextFree = Instant(nanoseconds: .min)

    /// Creates a limit whose whole burst is available.
    init(interval: Duration, burst: Int) { (self.interval, tolerance) = (interval, interval * (burst - 1)) }

    /// Returns whether an action is allowed, and counts it if so.
    mutating func allow(at now: Instant) -> Bool {
        guard nextFree <= now.advanced(by: tolerance) else { return false }
        nextFree = max(nextFree, now).advanced(by: interval)
        return true
    }
}
