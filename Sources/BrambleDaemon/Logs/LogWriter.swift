internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Synchronization
internal import Wire

/// Writes the log on a thread of its own, so that whoever has something to say never waits: a journal or a pipe that
/// takes nothing must not stall the node thread.
///
/// Lines are written in the order in which they came. While the queue is full further ones are left out, and a line in
/// their place says how many.
final class LogWriter: Sendable {
    /// One line, before it is put into words.
    struct Entry: Sendable {
        var level: Logger.Level
        var message: String
        var metadata: Logger.Metadata = [:]
        /// The wall clock's seconds, which are for people alone.
        var time = Glibc.time(nil)
    }

    private struct Queue {
        var entries: [Entry] = []
        var droppedCount = 0
        var isStopping = false
    }

    /// How many lines may wait: minutes of a talkative cluster, in a few hundred kilobytes.
    static let defaultCapacity = 1000
    /// How long the last lines may take.
    static let flushTimeout = Duration.seconds(1)

    private let queue = Mutex(Queue())
    private let capacity: Int
    private let descriptor: Int32
    private let wakeUp: EventFD
    private let stopped: EventFD

    /// Starts the thread, which writes to a descriptor that stays the caller's.
    init(descriptor: Int32 = STDERR_FILENO, capacity: Int = defaultCapacity) throws(SystemError) {
        self.capacity = capacity
        self.descriptor = descriptor
        wakeUp = try EventFD()
        stopped = try EventFD()
        _ = try NamedThread(name: "bramble-log") { [self] in threadMain() }
    }

    /// Has a line written soon. Never blocks.
    func add(_ entry: Entry) {
        queue.withLock { queue in
            // Once some are left out, all are until the queue has been taken: what is missing is missing in one place.
            if queue.entries.count < capacity, queue.droppedCount == 0 {
                queue.entries.append(entry)
            } else {
                queue.droppedCount += 1
            }
        }
        wakeUp.signal()
    }

    /// Waits until everything is written, but no longer than `patience`; the thread ends with it.
    func finish(within timeout: Duration = flushTimeout) {
        queue.withLock { $0.isStopping = true }
        wakeUp.signal()
        _ = stopped.wait(until: MonotonicClock.now().advanced(by: timeout))
    }

    // MARK: On the thread

    private func threadMain() {
        guard let poller = try? Poller(), (try? poller.add(wakeUp.descriptor, token: .init(0))) != nil else { return }
        var lost = 0
        while true {
            _ = try? poller.wait(until: nil)
            wakeUp.clear()
            let batch = queue.withLock { queue in
                defer { (queue.entries, queue.droppedCount) = ([], 0) }
                return queue
            }
            // In pieces, so that a disk that is full loses no more lines than it must.
            for entry in batch.entries {
                if lost > 0, write(Self.droppedLinesEntry(count: lost)) { lost = 0 }
                if lost > 0 || !write(entry) { lost += 1 }
            }
            lost += batch.droppedCount
            if lost > 0, write(Self.droppedLinesEntry(count: lost)) { lost = 0 }
            if batch.isStopping { break }
        }
        stopped.signal()
    }

    /// What stands in the place of lines that are missing.
    static func droppedLinesEntry(count lost: Int) -> Entry {
        let lines = lost == 1 ? "1 line is" : "\(lost) lines are"
        return Entry(level: .warning, message: "\(lines) missing here: the log couldn't be written fast enough")
    }

    /// The time, the level, what happened, and what belongs to it: one line, and nothing that a terminal obeys, for names
    /// in it may be a stranger's.
    static func format(_ entry: Entry) -> String {
        let details = entry.metadata.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
        return
            "\(LogOutput.timestamp(of: entry.time, "%Y-%m-%dT%H:%M:%S%z") ?? "?") \(entry.level) \(TerminalText.escape("\(entry.message)\(details)"))\n"
    }

    /// Says whether it could be written.
    private func write(_ entry: Entry) -> Bool { LogOutput.write(Self.format(entry), to: descriptor) }
}
