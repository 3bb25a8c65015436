internal import LinuxPlatform
internal import Synchronization
internal import Wire

/// A worker thread's pending work, behind a lock that is never held while working. It also signals the thread's exit to
/// callers that must wait for it.
final class Inbox<Content: Sendable>: Sendable {
    private let content: Mutex<Content>
    /// Signalled by `post`. The worker waits on it, and must clear it before reading the content.
    let wakeUp: EventFD
    private let stopped: EventFD

    init(_ content: Content) throws(SystemError) {
        self.content = Mutex(content)
        wakeUp = try EventFD()
        stopped = try EventFD()
    }

    /// Changes the pending work and wakes the worker.
    func post(_ change: (inout Content) -> Void) {
        content.withLock { change(&$0) }
        wakeUp.signal()
    }

    /// Reads or changes the content under the lock, without waking the worker.
    func withLock<Value: Sendable>(_ body: (inout Content) -> Value) -> Value { content.withLock { body(&$0) } }

    /// Signals that the worker has exited. This must be its last call.
    func markStopped() { stopped.signal() }

    /// Waits until the worker has exited or the deadline has passed. Returns whether it has exited.
    @discardableResult
    func waitForStop(until deadline: Instant) -> Bool { stopped.wait(until: deadline) }
}
