internal import LinuxPlatform
internal import Synchronization
internal import Wire

/// What one of our threads is to do, for others to change: behind a lock that nobody holds while working. And the word that
/// the thread has ended, for who must not leave before.
final class Inbox<Content: Sendable>: Sendable {
    private let content: Mutex<Content>
    /// To be watched, or waited for, by the thread that works. To be cleared before it looks.
    let wakeUp: EventFD
    private let stopped: EventFD

    init(_ content: Content) throws(SystemError) {
        self.content = Mutex(content)
        wakeUp = try EventFD()
        stopped = try EventFD()
    }

    /// Changes what is to be done, and wakes the thread.
    func post(_ change: (inout Content) -> Void) {
        content.withLock { change(&$0) }
        wakeUp.signal()
    }

    /// Looks at it, or takes something out, and wakes nobody.
    func withLock<Value: Sendable>(_ body: (inout Content) -> Value) -> Value { content.withLock { body(&$0) } }

    /// The thread has ended: its last word.
    func markStopped() { stopped.signal() }

    /// Waits until the thread has ended, or until the instant has come; says whether it has.
    @discardableResult
    func waitForStop(until deadline: Instant) -> Bool { stopped.wait(until: deadline) }
}
