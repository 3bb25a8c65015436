internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ServiceLifecycle
internal import Wire

/// Passes the gestures of the Pi's button to the node thread.
///
/// The driver may be loaded after the daemon has started, so a missing device is retried with exponential backoff. There
/// is a thread only while the device is open, and it sleeps until the next edge.
struct ButtonService: Service {
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger
    /// The input device. Only `bramble.service` sets the variable, so that a daemon that was started by hand leaves the
    /// button to the installed one.
    private let path = getenv("BRAMBLE_BUTTON").map { String(cString: $0) }

    init(_ daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        (self.daemonState, self.mailbox, self.logger) = (daemonState, mailbox, logger)
    }

    func run() async throws {
        guard let path else { return }
        await cancelWhenGracefulShutdown {
            var backoff = Backoff(from: .seconds(2), to: .seconds(3600))
            var lastProblem: SystemError?
            repeat {
                if let problem = await read(path), problem.code != ENOENT, problem != lastProblem {
                    logger.warning("the button doesn't work, but everything else does: \(problem)")
                    lastProblem = problem
                }
            } while await sleepUnlessCancelled(backoff.next())
        }
    }

    /// Passes a gesture on. While one node is out of service for an update, no other may switch off either.
    private func post(_ gesture: ButtonGestures.Gesture) {
        let isUpdating = daemonState.snapshot.rollingRestarts.contains(where: \.isRunning)
        mailbox.post(.button(gesture, isClusterUpdating: isUpdating))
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
        logger.info("the button is ready")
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
