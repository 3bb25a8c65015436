internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Wire

/// Sets the lights, on a thread of its own: a write to one may hang, as where the firmware drives it and does not answer.
///
/// Of the levels that come while it does, the latest alone is shown.
final class LightsWriter: Sendable {
    fileprivate struct State: Sendable {
        var desiredLevels: LightController.Levels?
        var isAvailable = false
        /// Since when the lights are being set, or looked for; nil while they are not.
        var busySince: Instant?
        var isStallReported = false
        var isStopping = false
    }

    private let inbox: Inbox<State>
    private let daemonState: DaemonState

    /// How long the lights may take until people are told, and how long the end waits for them to be dark.
    static let timeout = Duration.seconds(1)

    /// Starts the thread, which makes the outputs, for that may take as long.
    init(daemonState: DaemonState, logger: Logger, outputs: @escaping @Sendable () -> LightOutputs) throws(SystemError)
    {
        let inbox = try Inbox(State())
        self.inbox = inbox
        self.daemonState = daemonState
        _ = try NamedThread(name: "bramble-lights") {
            LightsWorker(inbox, daemonState: daemonState, logger: logger).run(outputs)
        }
    }

    deinit { inbox.post { $0.isStopping = true } }

    /// Whether there are any lights that work.
    var isAvailable: Bool { inbox.withLock(\.isAvailable) }

    /// Has these levels shown, soon.
    func show(_ levels: LightController.Levels) { inbox.post { $0.desiredLevels = levels } }

    /// Tells people if the lights hang. When they do no more, the thread says how it stands with them.
    func reportIfStalled(at now: Instant) {
        inbox.withLock { state in
            guard !state.isStallReported, let since = state.busySince, since.advanced(by: Self.timeout) <= now else {
                return
            }
            state.isStallReported = true
            daemonState.update { $0.lightsProblem = "they don't react, and still show an old signal" }
        }
    }

    /// Has all lights go dark and be given back, and waits for it, but not for ever.
    func stop() {
        inbox.post { $0.isStopping = true }
        inbox.waitForStop(until: MonotonicClock.now().advanced(by: Self.timeout))
    }
}

/// What the thread does. Belongs to it.
private struct LightsWorker {
    private let inbox: Inbox<LightsWriter.State>
    private let daemonState: DaemonState
    private let logger: Logger

    init(_ inbox: Inbox<LightsWriter.State>, daemonState: DaemonState, logger: Logger) {
        self.inbox = inbox
        self.daemonState = daemonState
        self.logger = logger
    }

    func run(_ makeOutputs: () -> LightOutputs) {
        markBusy()
        var outputs = makeOutputs()
        reportOutputChange(outputs)
        var shown: LightController.Levels?
        while true {
            inbox.wakeUp.clear()
            let state = inbox.withLock { $0 }
            if state.isStopping { break }
            if let due = outputs.retryAt, due <= MonotonicClock.now() {
                markBusy()
                if outputs.openMissing(at: MonotonicClock.now()) {
                    reportOutputChange(outputs)
                    // One that has come is to show what the others show.
                    shown = nil
                } else if markIdle() {
                    publishStatus(of: outputs)
                }
            }
            if let wanted = state.desiredLevels, wanted != shown {
                shown = wanted
                set(wanted, on: &outputs)
            }
            _ = inbox.wakeUp.wait(until: outputs.retryAt ?? Instant(nanoseconds: .max))
        }
        set(.dark, on: &outputs)
        outputs.close()
        inbox.markStopped()
    }

    private func markBusy() {
        let now = MonotonicClock.now()
        inbox.withLock { $0.busySince = now }
    }

    /// Whether people were told that it took long.
    @discardableResult
    private func markIdle() -> Bool {
        inbox.withLock { state in
            defer { (state.busySince, state.isStallReported) = (nil, false) }
            return state.isStallReported
        }
    }

    /// Says what the lights are on, or why not.
    private func reportOutputChange(_ outputs: LightOutputs) {
        markIdle()
        inbox.withLock { $0.isAvailable = outputs.isAvailable }
        publishStatus(of: outputs)
        logger.info("status lights: \(outputs.name)")
    }

    private func publishStatus(of outputs: LightOutputs) {
        let (name, problem) = (outputs.name, outputs.problem)
        daemonState.update { ($0.lightOutputNames, $0.lightsProblem) = (name, problem) }
    }

    private func set(_ levels: LightController.Levels, on outputs: inout LightOutputs) {
        markBusy()
        do throws(SystemError) {
            try outputs.set(levels.lamps, act: levels.act)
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
