internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Wire

/// Writes to the status lights in a `Worker`, because a write can hang, for example on unresponsive firmware.
///
/// Of the levels that arrive during a write, only the latest is shown.
final class LightsWriter: Sendable {
    fileprivate struct State: Sendable {
        var desiredLevels: LightController.Levels?
        /// Opens the outputs that replace the current ones.
        var makeOutputs: (@Sendable () -> LightOutputs)?
        var isAvailable = false
        /// When the current write or open started; nil while the worker is idle.
        var busySince: Instant?
        var isStallReported = false
        var isStopping = false
    }

    private let inbox: Inbox<State>
    private let daemonState: DaemonState

    /// How long an operation may take before it is reported as stalled, and how long `stop` waits.
    static let timeout = Duration.seconds(1)

    /// Starts the worker. It opens the outputs itself, because opening can hang too.
    init(daemonState: DaemonState, logger: Logger, outputs: @escaping @Sendable () -> LightOutputs) throws(SystemError)
    {
        let inbox = try Inbox(State())
        self.inbox = inbox
        self.daemonState = daemonState
        var worker = LightsWorker(inbox: inbox, daemonState: daemonState, logger: logger)
        var opened: LightOutputs?
        try Worker(name: "bramble-lights", watching: inbox.wakeUp.descriptor) {
            var current = opened.take() ?? worker.open(outputs)
            defer { opened = current }
            return worker.step(&current)
        }
    }

    deinit { inbox.post { $0.isStopping = true } }

    /// Whether there is a working light output.
    var isAvailable: Bool { inbox.withLock(\.isAvailable) }

    /// Requests that these levels be shown. Never blocks.
    func show(_ levels: LightController.Levels) { inbox.post { $0.desiredLevels = levels } }

    /// Requests that the current outputs be turned off and released, and others be used. Never blocks.
    func replaceOutputs(_ outputs: @escaping @Sendable () -> LightOutputs) { inbox.post { $0.makeOutputs = outputs } }

    /// Reports a problem if an operation has stalled. The worker clears the report when the operation finishes.
    func reportIfStalled(at now: Instant) {
        inbox.withLock { state in
            guard !state.isStallReported, let since = state.busySince, since.advanced(by: Self.timeout) <= now else {
                return
            }
            state.isStallReported = true
            daemonState.update { $0.lightsProblem = "they don't react, and still show an old signal" }
        }
    }

    /// Turns all lights off and releases them, waiting at most `timeout`.
    func stop() {
        inbox.post { $0.isStopping = true }
        inbox.waitForStop(until: MonotonicClock.now().advanced(by: Self.timeout))
    }
}

/// Executes the requests of `LightsWriter`.
private struct LightsWorker {
    let inbox: Inbox<LightsWriter.State>
    let daemonState: DaemonState
    let logger: Logger
    var shown: LightController.Levels?

    mutating func open(_ makeOutputs: () -> LightOutputs) -> LightOutputs {
        markBusy()
        let outputs = makeOutputs()
        reportOutputChange(outputs)
        shown = nil
        return outputs
    }

    mutating func step(_ outputs: inout LightOutputs) -> Worker.Next {
        inbox.wakeUp.clear()
        let state = inbox.withLock { state in
            defer { state.makeOutputs = nil }
            return state
        }
        if state.isStopping {
            close(&outputs)
            inbox.markStopped()
            return .stop
        }
        if let makeOutputs = state.makeOutputs {
            // Release them first, because the new outputs may use the same hardware.
            close(&outputs)
            outputs = open(makeOutputs)
        }
        if let due = outputs.retryAt, due <= MonotonicClock.now() {
            markBusy()
            if outputs.openMissing(at: MonotonicClock.now()) {
                reportOutputChange(outputs)
                // Write the levels again, so that the new output matches the others.
                shown = nil
            } else if markIdle() {
                publishStatus(of: outputs)
            }
        }
        if let desired = state.desiredLevels, desired != shown {
            shown = desired
            set(desired, on: &outputs)
        }
        return .wait(until: outputs.retryAt)
    }

    private func close(_ outputs: inout LightOutputs) {
        set(.dark, on: &outputs)
        markBusy()
        outputs.close()
    }

    private func markBusy() {
        let now = MonotonicClock.now()
        inbox.withLock { $0.busySince = now }
    }

    /// Marks the operation as finished. Returns whether it was reported as stalled.
    @discardableResult
    private func markIdle() -> Bool {
        inbox.withLock { state in
            defer { (state.busySince, state.isStallReported) = (nil, false) }
            return state.isStallReported
        }
    }

    /// Publishes and logs a change in the available outputs.
    private func reportOutputChange(_ outputs: LightOutputs) {
        markIdle()
        publishStatus(of: outputs)
        inbox.withLock { $0.isAvailable = outputs.isAvailable }
        logger.info("status lights: \(outputs.outputNames)")
    }

    private func publishStatus(of outputs: LightOutputs) {
        let (name, problem) = (outputs.outputNames, outputs.problem)
        daemonState.update { ($0.lightOutputNames, $0.lightsProblem) = (name, problem) }
    }

    private func set(_ levels: LightController.Levels, on outputs: inout LightOutputs) {
        markBusy()
        do throws(SystemError) {
            try outputs.set(levels.leds, act: levels.act)
            if markIdle() { publishStatus(of: outputs) }
        } catch {
            markIdle()
            logger.warning("the status lights don't work, so bramble won't use them until it restarts: \(error)")
            outputs.close()
            inbox.withLock { $0.isAvailable = false }
            daemonState.update {
                $0.lightsProblem = "not in use until bramble restarts, because they don't work: \(error)"
                $0.quietHours = (.lit, nil)
            }
        }
    }
}
