package import LinuxPlatform
internal import Synchronization

/// The thread of a job that waits in a poller. It doesn't exist until the settings need it.
package final class JobThread: Sendable {
    private let name: String
    private let wakeUp = Result { try EventFD() }
    private let isNeeded = LatestValue(false)
    private let stopRequested = Atomic(false)

    package init(name: String) { self.name = name }

    /// Whether the body should finish its work and return.
    package var isStopping: Bool { stopRequested.load(ordering: .acquiring) }

    /// Lets the thread start, if it hasn't yet. Doesn't block.
    package func enable() { isNeeded.publish(true) }

    /// Signals the descriptor that the body gets. Doesn't block.
    package func wake() { try? wakeUp.get().signal() }

    /// Runs `body` on the thread once that is enabled. Cancellation asks it to stop, and waits for it.
    package func run(_ body: @escaping @Sendable (_ wakeUp: EventFD) throws -> Void) async throws {
        for await isNeeded in isNeeded.values() where isNeeded { break }
        guard isNeeded.value else { return }
        let wakeUp = try wakeUp.get()
        let thread = try NamedThread(name: name) { Result { try body(wakeUp) } }
        try await withTaskCancellationHandler {
            try await thread.value().get()
        } onCancel: {
            stopRequested.store(true, ordering: .releasing)
            wakeUp.signal()
        }
    }
}
