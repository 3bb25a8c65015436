internal import CLinux
internal import Glibc
internal import Synchronization
public import Wire

/// An event loop that has a thread only while it runs a step. A step may block, and then delays no other worker.
public final class Worker: Sendable {
    /// What a step asks for when it returns.
    public enum Next: Sendable {
        /// Run again when the descriptor is readable, or at the deadline if there is one.
        case wait(until: Instant?)
        /// Release the step and what it has captured.
        case stop
    }

    /// A closure directly in a `Mutex` gains two reabstraction thunks with each `withLock`, until the stack overflows.
    private struct Step {
        let run: () -> Next
    }

    let name: String
    let isBackground: Bool
    /// An epoll instance that is readable when a step is due.
    let events: Descriptor
    private let timer: Descriptor
    private let step: Mutex<Step?>
    private let exit = AsyncStream.makeStream(of: Never.self)

    /// Runs `step` soon, and then as it asks. The worker lives until it returns ``Next/stop``.
    /// - Parameters:
    ///   - name: The thread's name during a step.
    ///   - descriptor: An `EventFD`, a `Poller` or a socket. It is level-triggered, and must stay open.
    ///   - isBackground: Whether the steps run at the lowest priority.
    @discardableResult
    public init(
        name: String, watching descriptor: Int32, isBackground: Bool = false, step: sending @escaping () -> Next
    ) throws(SystemError) {
        let events = try Descriptor(epoll_create1(Int32(EPOLL_CLOEXEC)), "make an epoll instance")
        let timer = try Descriptor(timerfd_create(CLOCK_MONOTONIC, Int32(TFD_CLOEXEC)), "make a timer")
        for watched in [descriptor, timer.rawValue] {
            try check(
                bramble_epoll_control(events.rawValue, EPOLL_CTL_ADD, watched, EPOLLIN.rawValue, 0),
                "watch a descriptor")
        }
        (self.name, self.isBackground) = (name, isBackground)
        self.events = events
        self.timer = timer
        self.step = Mutex(Step(run: step))
        setTimer(.zero)
        try WorkerPool.shared.get().add(self)
    }

    /// Retries the start of a thread, in case that has failed while all others are in a step. Call it periodically.
    public static func replenishPool() { try? WorkerPool.shared.get().replenish() }

    /// Waits until the worker has stopped, or the task is cancelled. Only one task may call it.
    public func exited() async { for await _ in exit.stream {} }

    /// Returns false after the last step.
    func runStep() -> Bool {
        step.withLock { step in
            guard case .wait(let deadline) = step?.run() else {
                step = nil
                exit.continuation.finish()
                return false
            }
            setTimer(deadline)
            return true
        }
    }

    /// Also resets an expiration.
    private func setTimer(_ deadline: Instant?) {
        // Zero disarms the timer.
        let (seconds, rest) = (deadline.map { max(1, $0.nanoseconds) } ?? 0).quotientAndRemainder(
            dividingBy: 1_000_000_000)
        var value = itimerspec(it_interval: timespec(), it_value: timespec(tv_sec: Int(seconds), tv_nsec: Int(rest)))
        timerfd_settime(timer.rawValue, Int32(TFD_TIMER_ABSTIME), &value, nil)
    }
}
