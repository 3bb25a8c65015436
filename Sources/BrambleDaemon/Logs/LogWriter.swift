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
        var leftOut = 0
        var isEnding = false
    }

    /// How many lines may wait: minutes of a talkative cluster, in a few hundred kilobytes.
    static let usualCapacity = 1000
    /// How long the last lines may take.
    static let patience = Duration.seconds(1)

    private let queue = Mutex(Queue())
    private let capacity: Int
    private let descriptor: Int32
    private let wakeUp: WakeUp
    private let ended: WakeUp

    /// Starts the thread, which writes to a descriptor that stays the caller's.
    init(descriptor: Int32 = STDERR_FILENO, capacity: Int = usualCapacity) throws(SystemError) {
        self.capacity = capacity
        self.descriptor = descriptor
        wakeUp = try WakeUp()
        ended = try WakeUp()
        _ = try NamedThread(name: "bramble-log") { [self] in work() }
    }

    /// Has a line written soon. Never blocks.
    func add(_ entry: Entry) {
        queue.withLock { queue in
            // Once some are left out, all are until the queue has been taken: what is missing is missing in one place.
            if queue.entries.count < capacity, queue.leftOut == 0 {
                queue.entries.append(entry)
            } else {
                queue.leftOut += 1
            }
        }
        wakeUp.signal()
    }

    /// Waits until everything is written, but no longer than `patience`; the thread ends with it.
    func finish(within patience: Duration = patience) {
        queue.withLock { $0.isEnding = true }
        wakeUp.signal()
        _ = ended.wait(until: MonotonicClock.now().advanced(by: patience))
    }

    // MARK: On the thread

    private func work() {
        guard let poller = try? Poller(), (try? poller.add(wakeUp.descriptor, token: .init(0))) != nil else { return }
        var lost = 0
        while true {
            _ = try? poller.wait(until: nil)
            wakeUp.clear()
            let taken = queue.withLock { queue in
                defer { (queue.entries, queue.leftOut) = ([], 0) }
                return queue
            }
            // In pieces, so that a disk that is full loses no more lines than it must.
            for entry in taken.entries {
                if lost > 0, write(Self.notice(of: lost)) { lost = 0 }
                if lost > 0 || !write(entry) { lost += 1 }
            }
            lost += taken.leftOut
            if lost > 0, write(Self.notice(of: lost)) { lost = 0 }
            if taken.isEnding { break }
        }
        ended.signal()
    }

    /// What stands in the place of lines that are missing.
    static func notice(of lost: Int) -> Entry {
        let lines = lost == 1 ? "1 line is" : "\(lost) lines are"
        return Entry(level: .warning, message: "\(lines) missing here: the log couldn't be written fast enough")
    }

    /// The time, the level, what happened, and what belongs to it: one line, and nothing that a terminal obeys, for names
    /// in it may be a stranger's.
    static func line(_ entry: Entry) -> String {
        let details = entry.metadata.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
        return
            "\(LogOutput.text(of: entry.time, "%Y-%m-%dT%H:%M:%S%z") ?? "?") \(entry.level) \(VisibleText.of("\(entry.message)\(details)"))\n"
    }

    /// Says whether it could be written.
    private func write(_ entry: Entry) -> Bool { LogOutput.write(Self.line(entry), to: descriptor) }
}
