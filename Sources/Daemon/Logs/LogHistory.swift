internal import ControlAPI
internal import Logging
internal import Synchronization
internal import Wire

/// The daemon's latest log lines, in a ring buffer in memory. At most 1000 lines of 1000 bytes.
final class LogHistory: Sendable {
    private struct Entry: Sendable {
        /// By the monotonic clock, because the wall clock of a Pi jumps when it is first set.
        let instant: Instant
        let level: LogLine.Level
        let message: String
    }

    private struct Ring {
        var entries: [Entry] = []
        /// The number of entries ever added.
        var count = 0
    }

    private let ring = Mutex(Ring())
    private let capacity: Int

    init(capacity: Int = 1000) { self.capacity = capacity }

    /// Adds a line, and drops the oldest one if the buffer is full.
    func add(_ message: String, level: Logger.Level, at instant: Instant) {
        let level = LogLine.Level(rawValue: level.rawValue) ?? (level == .trace ? .debug : .error)
        let entry = Entry(instant: instant, level: level, message: LogLine.sanitize(message))
        ring.withLock { ring in
            if ring.count < capacity { ring.entries.append(entry) } else { ring.entries[ring.count % capacity] = entry }
            ring.count += 1
        }
    }

    /// Returns the lines, oldest first. `bootMilliseconds` is the Unix time at which the monotonic clock was zero.
    func lines(bootMilliseconds: Int64) -> [LogLine] {
        let (entries, count) = ring.withLock { ($0.entries, $0.count) }
        return (count - entries.count..<count).map { number in
            let entry = entries[number % capacity]
            let milliseconds = entry.instant.nanoseconds / 1_000_000
            return LogLine(
                id: "\(milliseconds)-\(number)", timeMilliseconds: bootMilliseconds + milliseconds, level: entry.level,
                message: entry.message)
        }
    }
}
