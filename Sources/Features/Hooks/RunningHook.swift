internal import FeatureKit
internal import LinuxPlatform
internal import Settings
internal import Wire

/// A running hook process, with its deadline and output.
struct RunningHook {
    let call: HookCall
    let child: ChildProcess
    /// The settings with which it started.
    let settings: HookSettings
    let startedAt: Instant
    /// When the process is next signalled: first to terminate, then to kill it. Nil after both.
    private(set) var deadline: Instant?
    private var hasTimedOut = false
    private var output = HookOutputBuffer()
    private(set) var isOutputClosed = false
    /// Whether the poller reports the process's output and exit. If not, the process is polled periodically.
    var isWatched = false

    init(_ call: HookCall, _ child: ChildProcess, settings: HookSettings, at now: Instant) {
        self.call = call
        self.child = child
        startedAt = now
        self.settings = settings
        deadline = now.advanced(by: settings.timeout)
    }

    /// Reads new output lines, a few thousand bytes at a time, so that a hook that prints endlessly can't starve
    /// others.
    mutating func readLines() -> [String] {
        guard !isOutputClosed else { return [] }
        guard let bytes = child.read() else {
            isOutputClosed = true
            return []
        }
        return output.append(bytes)
    }

    /// Reads the remaining output after the process has exited.
    mutating func readRemainingLines() -> [String] {
        var lines: [String] = []
        for _ in 0..<16 {
            let bytes = isOutputClosed ? nil : child.read()
            guard let bytes, !bytes.isEmpty else { break }
            lines += output.append(bytes)
        }
        lines += output.finish()
        return output.droppedLineCount > 0
            ? lines + ["… and \(output.droppedLineCount) more line\(output.droppedLineCount == 1 ? "" : "s")"] : lines
    }

    /// Asks the process to terminate at its deadline, and kills it after the grace period.
    mutating func enforceDeadline(at now: Instant) {
        guard let due = deadline, due <= now else { return }
        child.terminate(force: hasTimedOut)
        deadline = hasTimedOut ? nil : now.advanced(by: HookSettings.gracePeriod)
        hasTimedOut = true
    }

    /// Returns how the process ended; nil while it runs.
    func outcome() -> HookResult.Outcome? {
        guard let termination = child.reap(killingGroup: hasTimedOut) else { return nil }
        return hasTimedOut ? .timedOut : .init(termination)
    }
}

/// The hook thread's state: pending calls, running processes, and the poller that watches both.
struct HookSupervisor {
    var queue = HookQueue()
    var runningHooks: [RunningHook] = []
    /// This node's ID as of the latest call. It changes if another node has the same ID.
    var nodeID = ""
    private let poller: Poller

    private static let inboxToken = Poller.Token(0)
    private static let childToken = Poller.Token(1)
    /// The polling interval for a process that the poller doesn't watch.
    private static let pollInterval = Duration.milliseconds(20)

    init(wakeUp: EventFD) throws(SystemError) {
        poller = try Poller()
        try poller.add(wakeUp.descriptor, token: Self.inboxToken)
    }

    /// Adds a running hook and registers its descriptors with the poller.
    mutating func add(_ run: RunningHook) {
        var run = run
        let descriptors = [run.child.outputDescriptor, run.child.exitDescriptor].compactMap(\.self)
        let watched = descriptors.filter { (try? poller.add($0, token: Self.childToken)) != nil }
        run.isWatched = watched.count == 2
        runningHooks.append(run)
    }

    /// Removes a finished hook and lets the next call for its address run.
    mutating func remove(_ index: Int) -> RunningHook {
        let run = runningHooks.remove(at: index)
        try? poller.remove(run.child.outputDescriptor)
        if let descriptor = run.child.exitDescriptor { try? poller.remove(descriptor) }
        queue.markFinished(run.call.address)
        return run
    }

    /// Blocks until there is a new call, output, an exit or a deadline.
    func wait() throws(SystemError) {
        for run in runningHooks where run.isOutputClosed { try? poller.remove(run.child.outputDescriptor) }
        let needsPolling = runningHooks.contains { !$0.isWatched }
        var due = runningHooks.compactMap(\.deadline)
        if needsPolling { due.append(MonotonicClock.now().advanced(by: Self.pollInterval)) }
        _ = try poller.wait(until: due.min())
    }
}
