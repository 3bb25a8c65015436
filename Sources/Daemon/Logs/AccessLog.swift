internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Writes the access log to a file or the journal, in a `Worker`. Writes are batched every few seconds to reduce SD
/// card wear. An entry is written with the settings that were in force when it was queued.
final class AccessLog: Service {
    /// Where and how entries are written.
    private struct Target: Equatable {
        /// The path of the log file, or "journal" for standard error, which systemd forwards to the journal.
        let destination: String
        let formatter: AccessLogFormatter

        /// Returns nil if the access log is off.
        init?(_ http: Configuration.HTTP) {
            guard http.hasAccessLog else { return nil }
            destination = http.accessLog
            formatter = AccessLogFormatter(format: http.logFormat, anonymizesAddresses: http.truncatesLoggedAddresses)
        }
    }

    private struct Queue {
        /// The target of new entries; nil while the log is off.
        var target: Target?
        var entries: [AccessLogEntry] = []
        /// The targets that were replaced while entries were queued, each with the index after its last entry.
        var earlierTargets: [(target: Target, end: Int)] = []
        var droppedCount = 0
        var isStopping = false

        /// The entries of each target that has any, oldest first.
        var batches: [(target: Target, entries: ArraySlice<AccessLogEntry>)] {
            let targets = earlierTargets + (target.map { [(target: $0, end: entries.count)] } ?? [])
            return zip([0] + targets.map(\.end), targets).compactMap { start, next in
                start < next.end ? (next.target, entries[start..<next.end]) : nil
            }
        }
    }

    private let daemonState: DaemonState
    private let logger: Logger
    private let queue: Mutex<Queue>
    private let wakeUp: EventFD

    /// The maximum number of queued entries: a few megabytes.
    private static let capacity = 10_000
    private static let flushInterval = Duration.seconds(3)

    init(_ http: Configuration.HTTP, daemonState: DaemonState, logger: Logger) throws(SystemError) {
        queue = Mutex(Queue(target: Target(http)))
        (self.daemonState, self.logger) = (daemonState, logger)
        wakeUp = try EventFD()
    }

    /// Queues an entry. Never waits for the disk.
    func add(_ entry: AccessLogEntry) {
        let isFirst = queue.withLock { queue in
            guard queue.target != nil else { return false }
            guard queue.entries.count < Self.capacity else {
                queue.droppedCount += 1
                return false
            }
            queue.entries.append(entry)
            return queue.entries.count == 1
        }
        if isFirst { wakeUp.signal() }
    }

    func run() async throws {
        let worker = try Worker(name: "bramble-access", watching: wakeUp.descriptor) { [self] in
            // Only the first entry of a batch signals.
            if wakeUp.clear(), !queue.withLock({ $0.isStopping }) {
                return .wait(until: MonotonicClock.now().advanced(by: Self.flushInterval))
            }
            return flush() ? .stop : .wait(until: nil)
        }
        try? await gracefulShutdown()
        queue.withLock { $0.isStopping = true }
        wakeUp.signal()
        await worker.exitedOrAbandoned()
    }

    /// Writes the queued entries. Returns whether the worker should stop.
    @discardableResult
    func flush() -> Bool {
        let pending = queue.withLock { queue in
            defer { queue = Queue(target: queue.target, isStopping: queue.isStopping) }
            return queue
        }
        if pending.droppedCount > 0 {
            logger.warning("\(pending.droppedCount) requests are missing in the access log: there were too many")
        }
        for (target, entries) in pending.batches { report(write(entries, to: target), of: target) }
        return pending.isStopping
    }

    /// Publishes the result of a write, unless the settings have changed since, and logs a new problem.
    private func report(_ problem: String?, of target: Target) {
        guard problem != daemonState.snapshot.accessLogProblem else { return }
        if let problem { logger.warning("\(problem)") }
        queue.withLock { queue in
            if queue.target == target { daemonState.update { $0.accessLogProblem = problem } }
        }
    }

    /// Writes a batch. Returns an error message on failure.
    private func write(_ entries: ArraySlice<AccessLogEntry>, to target: Target) -> String? {
        let destination = target.destination
        func errorMessage(_ code: Int32) -> String {
            "The access log \(destination) can't be written: \(String(cString: strerror(code))). Use a file in /var/log/bramble."
        }
        let lines = entries.map { target.formatter.line($0) + "\n" }.joined()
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
}

extension AccessLog: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.http) { self.setTarget(Target($0)) }] }

    private func setTarget(_ target: Target?) {
        queue.withLock { queue in
            guard queue.target != target else { return }
            if let earlier = queue.target, queue.entries.count > queue.earlierTargets.last?.end ?? 0 {
                queue.earlierTargets.append((earlier, queue.entries.count))
            }
            if queue.target?.destination != target?.destination { daemonState.update { $0.accessLogProblem = nil } }
            queue.target = target
        }
    }
}

extension Configuration.HTTP {
    /// Whether requests are logged.
    var hasAccessLog: Bool { accessLog != "off" }
}
