internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Synchronization
internal import Wire

/// Writes the log in a `Worker`, so that a blocked journal or pipe can't stall callers such as the node thread.
///
/// Lines are written in order. While the queue is full, new lines are dropped and replaced by one that says how many.
final class LogWriter: Sendable {
    /// A log entry before formatting.
    struct Entry: Sendable {
        var level: Logger.Level
        var message: String
        var metadata: Logger.Metadata = [:]
        /// The Unix time in seconds, for display only.
        var time = Glibc.time(nil)
        var instant = MonotonicClock.now()

        /// The message with its metadata.
        var text: String { message + metadata.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined() }
    }

    private struct Queue {
        var entries: [Entry] = []
        var droppedCount = 0
        var isStopping = false
    }

    /// The default queue size: minutes of a busy cluster's log, in a few hundred kilobytes.
    static let defaultCapacity = 1000
    /// How long `finish` waits by default for the last lines.
    static let flushTimeout = Duration.seconds(1)

    /// The latest lines, for `bramble logs`.
    let history = LogHistory()
    private let queue = Mutex(Queue())
    private let capacity: Int
    private let descriptor: Int32
    private let wakeUp: EventFD
    private let stopped: EventFD

    /// Starts the worker. The caller keeps ownership of the descriptor.
    init(descriptor: Int32 = STDERR_FILENO, capacity: Int = defaultCapacity) throws(SystemError) {
        self.capacity = capacity
        self.descriptor = descriptor
        wakeUp = try EventFD()
        stopped = try EventFD()
        var lostCount = 0
        try Worker(name: "bramble-log", watching: wakeUp.descriptor) { [self] in flush(lostCount: &lostCount) }
    }

    /// Queues an entry. Never blocks.
    func add(_ entry: Entry) {
        queue.withLock { queue in
            // After one drop, drop all entries until the queue is emptied, so that the log has a single gap.
            if queue.entries.count < capacity, queue.droppedCount == 0 {
                queue.entries.append(entry)
            } else {
                queue.droppedCount += 1
            }
        }
        wakeUp.signal()
    }

    /// Flushes the queue and stops the worker, waiting at most `timeout`.
    func finish(within timeout: Duration = flushTimeout) {
        queue.withLock { $0.isStopping = true }
        wakeUp.signal()
        _ = stopped.wait(until: MonotonicClock.now().advanced(by: timeout))
    }

    // MARK: In the worker

    private func flush(lostCount: inout Int) -> Worker.Next {
        wakeUp.clear()
        let batch = queue.withLock { queue in
            defer { (queue.entries, queue.droppedCount) = ([], 0) }
            return queue
        }
        for entry in batch.entries { history.add(entry.text, level: entry.level, at: entry.instant) }
        // Write line by line, so that a full disk loses as few lines as possible.
        for entry in batch.entries {
            if lostCount > 0, write(Self.droppedLinesEntry(count: lostCount)) { lostCount = 0 }
            if lostCount > 0 || !write(entry) { lostCount += 1 }
        }
        lostCount += batch.droppedCount
        if lostCount > 0, write(Self.droppedLinesEntry(count: lostCount)) { lostCount = 0 }
        guard batch.isStopping else { return .wait(until: nil) }
        stopped.signal()
        return .stop
    }

    /// Returns the entry that replaces dropped lines.
    static func droppedLinesEntry(count lostCount: Int) -> Entry {
        let lines = lostCount == 1 ? "1 line is" : "\(lostCount) lines are"
        return Entry(level: .warning, message: "\(lines) missing here: the log couldn't be written fast enough")
    }

    /// Formats an entry as one line: time, level, message and metadata. Terminal control characters are neutralized,
    /// because the text may contain untrusted names.
    static func format(_ entry: Entry) -> String {
        let time = LogOutput.timestamp(of: entry.time, "%Y-%m-%dT%H:%M:%S%z") ?? "?"
        return "\(time) \(entry.level) \(TerminalText.escape(entry.text))\n"
    }

    /// Writes an entry and returns whether that succeeded.
    private func write(_ entry: Entry) -> Bool { LogOutput.write(Self.format(entry), to: descriptor) }
}
