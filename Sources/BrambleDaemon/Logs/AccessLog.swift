internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Writes the access log to a file or the journal, on its own thread. Writes are batched every few seconds to reduce SD
/// card wear.
final class AccessLog: ThreadService {
    private struct Queue {
        var entries: [AccessLogEntry] = []
        var droppedCount = 0
        var isStopping = false
    }

    /// The path of the log file, or "journal" for standard error, which systemd forwards to the journal.
    private let destination: String
    private let formatter: AccessLogFormatter
    private let daemonState: DaemonState
    private let logger: Logger
    private let queue = Mutex(Queue())
    private let wakeUp: EventFD

    /// The maximum number of queued entries: a few megabytes.
    private static let capacity = 10_000
    private static let flushInterval = Duration.seconds(3)

    /// Returns nil if the access log is off.
    init?(_ http: Configuration.HTTP, daemonState: DaemonState, logger: Logger) throws(SystemError) {
        guard http.accessLog != "off" else { return nil }
        destination = http.accessLog
        formatter = AccessLogFormatter(format: http.logFormat, anonymizesAddresses: http.truncatesLoggedAddresses)
        (self.daemonState, self.logger) = (daemonState, logger)
        wakeUp = try EventFD()
    }

    /// Queues an entry. Never waits for the disk.
    func add(_ entry: AccessLogEntry) {
        let isFirst = queue.withLock { queue in
            guard queue.entries.count < Self.capacity else {
                queue.droppedCount += 1
                return false
            }
            queue.entries.append(entry)
            return queue.entries.count == 1
        }
        if isFirst { wakeUp.signal() }
    }

    let threadName = "bramble-access"

    func run() async throws { try await runThread(stopTimeout: .seconds(3)) }

    func requestStop() {
        queue.withLock { $0.isStopping = true }
        wakeUp.signal()
    }

    func threadMain() {
        var problem: String?
        while true {
            _ = wakeUp.wait(until: Instant(nanoseconds: .max))
            wakeUp.clear()
            if !queue.withLock({ $0.isStopping }) {
                _ = wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.flushInterval))
            }
            let batch = queue.withLock { queue in
                defer { queue = Queue(isStopping: queue.isStopping) }
                return queue
            }
            let writeProblem = write(batch)
            if writeProblem != problem {
                problem = writeProblem
                if let writeProblem { logger.warning("\(writeProblem)") }
                daemonState.update { $0.accessLogProblem = writeProblem }
            }
            if batch.isStopping { return }
        }
    }

    /// Writes a batch. Returns an error message on failure.
    private func write(_ queue: Queue) -> String? {
        guard !queue.entries.isEmpty else { return nil }
        if queue.droppedCount > 0 {
            logger.warning("\(queue.droppedCount) requests are missing in the access log: there were too many")
        }
        let lines = queue.entries.map { formatter.line($0) + "\n" }.joined()
        // Bypass the daemon's log, which has a small queue and filters by level.
        if destination == "journal" { return LogOutput.write(lines, to: STDERR_FILENO) ? nil : errorMessage(errno) }
        // Reopen the file each time, because other programs may rotate it.
        let file = open(destination, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0o640)
        guard file >= 0 else { return errorMessage(errno) }
        defer { close(file) }
        var status = stat()
        if fstat(file, &status) == 0, status.st_size == 0 { fchmod(file, 0o640) }
        guard LogOutput.write(lines, to: file) else { return errorMessage(errno) }
        if status.st_size > Self.maxFileSize { rename(destination, destination + ".1") }
        return nil
    }

    /// The rotation threshold in bytes. One old file is kept.
    ///
    /// The size is read before each write, so the file is rotated one batch after it exceeds the threshold.
    private static let maxFileSize = 32 << 20

    private func errorMessage(_ code: Int32) -> String {
        "The access log \(destination) can't be written: \(String(cString: strerror(code))). Use a file in /var/log/bramble."
    }
}
