internal import LinuxPlatform
internal import Wire

/// A hook that runs.
struct RunningHook {
    let call: HookCall
    let child: ChildProcess
    let startedAt: Instant
    /// When it is asked to end, and then ended by force; nil when both have been done.
    private(set) var deadline: Instant?
    private var hasTimedOut = false
    private var output = HookOutputBuffer()
    private(set) var isOutputClosed = false
    /// Whether the poller tells when it has ended; else it is looked after now and then.
    var isWatched = false

    /// How long a program that was asked to end may take to do so.
    static let gracePeriod = Duration.seconds(1)

    init(_ call: HookCall, _ child: ChildProcess, at now: Instant, deadline: Instant) {
        self.call = call
        self.child = child
        startedAt = now
        self.deadline = deadline
    }

    /// The lines that have come; a few thousand bytes at a time, so that one that prints without end stops no other.
    mutating func readLines() -> [String] {
        guard !isOutputClosed else { return [] }
        guard let bytes = child.read() else {
            isOutputClosed = true
            return []
        }
        return output.append(bytes)
    }

    /// The rest of its output, when it has ended.
    mutating func readRemainingLines() -> [String] {
        var lines: [String] = []
        for _ in 0..<16 {
            let more = isOutputClosed ? nil : child.read()
            guard let more, !more.isEmpty else { break }
            lines += output.append(more)
        }
        lines += output.finish()
        return output.droppedLineCount > 0 ? lines + ["… and \(output.droppedLineCount) more lines"] : lines
    }

    /// Asks it to end when its time is up, and a little later ends it.
    mutating func enforceDeadline(at now: Instant) {
        guard let due = deadline, due <= now else { return }
        child.terminate(force: hasTimedOut)
        deadline = hasTimedOut ? nil : now.advanced(by: Self.gracePeriod)
        hasTimedOut = true
    }

    /// How it ended; nil while it runs.
    func outcome() -> HookResult.Outcome? {
        guard let termination = child.reap(killingGroup: hasTimedOut) else { return nil }
        return hasTimedOut ? .timedOut : .init(termination)
    }
}

/// What the thread of the hooks has before it: what waits, what runs, and how to hear of either.
struct HookSupervisor {
    var queue = HookQueue()
    var runs: [RunningHook] = []
    /// The ID of this node, as the last note gave it: it takes a new one when another has its own.
    var nodeID = ""
    private let poller: Poller

    private static let inboxToken = Poller.Token(0)
    private static let childToken = Poller.Token(1)
    /// How often a child is looked after that the poller does not watch.
    private static let pollInterval = Duration.milliseconds(20)

    init(wakeUp: EventFD) throws(SystemError) {
        poller = try Poller()
        try poller.add(wakeUp.descriptor, token: Self.inboxToken)
    }

    /// Watches over a run.
    mutating func add(_ run: RunningHook) {
        var run = run
        let descriptors = [run.child.outputDescriptor, run.child.exitDescriptor].compactMap(\.self)
        let watched = descriptors.filter { (try? poller.add($0, token: Self.childToken)) != nil }
        run.isWatched = watched.count == 2
        runs.append(run)
    }

    /// A run has ended.
    mutating func remove(_ index: Int) -> RunningHook {
        let run = runs.remove(at: index)
        try? poller.remove(run.child.outputDescriptor)
        if let descriptor = run.child.exitDescriptor { try? poller.remove(descriptor) }
        queue.markFinished(run.call.address)
        return run
    }

    /// Waits until there is something to do.
    func wait() throws(SystemError) {
        for run in runs where run.isOutputClosed { try? poller.remove(run.child.outputDescriptor) }
        let needsPolling = runs.contains { !$0.isWatched }
        var due = runs.compactMap(\.deadline)
        if needsPolling { due.append(MonotonicClock.now().advanced(by: Self.pollInterval)) }
        _ = try poller.wait(until: due.min())
    }
}
