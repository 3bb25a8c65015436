internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Wire

/// Passes the gestures of the Pi's button to the node thread.
///
/// The driver may be loaded after the daemon has started, so a missing device is retried with exponential backoff. There
/// is a thread only while the device is open, and it sleeps until the next edge.
struct ButtonJob: Job {
    let context: any FeatureContext
    let power: PowerCommand
    /// The input device. Only `bramble.service` sets the variable, so that a daemon that was started by hand leaves the
    /// button to the installed one.
    private let path = getenv("BRAMBLE_BUTTON").map { String(cString: $0) }
    private let switchOffs = AsyncStream.makeStream(of: Void.self)

    func run() async {
        guard let path else { return }
        async let switching: Void = switchOffWhenAgreed()
        var backoff = Backoff(from: .seconds(2), to: .seconds(3600))
        var lastProblem: SystemError?
        repeat {
            if let problem = await read(path), problem.code != ENOENT, problem != lastProblem {
                context.logger.warning("the button doesn't work, but everything else does: \(problem)")
                lastProblem = problem
            }
        } while await sleepUnlessCancelled(backoff.next())
        await switching
    }

    private func switchOffWhenAgreed() async {
        for await _ in switchOffs.stream {
            let reply = await power.execute(PowerRequest(.poweroff))
            if !reply.ok { context.machine.reportFailedPowerOff(reply.error ?? "") }
        }
    }

    /// Passes a gesture on. While one node is out of service for an update, no other may switch off either.
    private func post(_ gesture: ButtonGestures.Gesture) {
        let isUpdating = context.rollingRestarts.contains(where: \.isRunning)
        context.machine.press(gesture, isClusterUpdating: isUpdating) { switchOffs.continuation.yield() }
    }

    /// Reads the device until the task is cancelled, or returns why it can't.
    private func read(_ path: String) async -> SystemError? {
        let stop: EventFD
        let thread: NamedThread<SystemError?>
        do throws(SystemError) {
            let reader = ButtonReader(device: try ButtonDevice(path: path), stop: try EventFD()) { post($0) }
            stop = reader.stop
            thread = try NamedThread(name: "bramble-button") { reader.run() }
        } catch {
            return error
        }
        context.logger.info("the button is ready")
        return await withTaskCancellationHandler {
            await thread.value()
        } onCancel: {
            stop.signal()
        }
    }
}

/// The body of the button's thread.
private struct ButtonReader: Sendable {
    let device: ButtonDevice
    let stop: EventFD
    let handle: @Sendable (ButtonGestures.Gesture) -> Void

    /// Returns nil when `stop` is signalled, or the error that has ended it.
    func run() -> SystemError? {
        var gestures = ButtonGestures(isDown: device.wasDown, at: MonotonicClock.now())
        defer { post(gestures.reset()) }
        do throws(SystemError) {
            let poller = try Poller()
            for descriptor in [device.descriptor, stop.descriptor] { try poller.add(descriptor, token: .init(0)) }
            while !stop.clear() {
                // The time is taken first, so that no earlier edge is still queued when the timers run.
                let now = MonotonicClock.now()
                for input in try device.read() {
                    switch input {
                    case .edge(let isDown, let time): post(gestures.record(isDown: isDown, at: time))
                    case .lost: post(gestures.reset())
                    }
                }
                post(gestures.advance(to: now))
                _ = try poller.wait(until: gestures.nextDeadline)
            }
            return nil
        } catch {
            return error
        }
    }

    private func post(_ gestures: [ButtonGestures.Gesture]) { gestures.forEach(handle) }
}
