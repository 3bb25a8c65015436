internal import LinuxPlatform
internal import ServiceLifecycle
internal import Synchronization
internal import Wire

/// A service whose work is done by one thread.
protocol ThreadService: Service {
    /// What the work comes to.
    associatedtype Ending: Sendable
    /// The thread's name.
    var threadName: String { get }
    /// The work, on its thread.
    func work() -> Ending
    /// Asks the work to end; called on any thread, and perhaps twice.
    func end()
}

extension ThreadService {
    /// Starts the thread, asks it to end when the service is to, and waits until it has.
    func runThread() async throws -> Ending {
        let thread = try NamedThread(name: threadName) { work() }
        return await withTaskCancellationHandler {
            await withGracefulShutdownHandler {
                await thread.value()
            } onGracefulShutdown: {
                end()
            }
        } onCancel: {
            end()
        }
    }
}

extension ThreadService where Ending == Void {
    func run() async throws { try await runThread() }

    /// The same for work that writes to a disk. A stop must not wait for a card that does not answer any more: after `patience`, what it
    /// has not taken is left.
    func runThread(waitingAtMost patience: Duration) async throws {
        let hasEnded = Flag()
        _ = try NamedThread(name: threadName) {
            self.work()
            hasEnded.raise()
        }
        try? await gracefulShutdown()
        end()
        let deadline = MonotonicClock.now().advanced(by: patience)
        // In a task of its own, for this one may have been cancelled.
        await Task {
            while !hasEnded.isRaised, MonotonicClock.now() < deadline { try? await Task.sleep(for: .milliseconds(10)) }
        }.value
    }
}

/// Says once, to any thread, that something has happened.
private final class Flag: Sendable {
    private let value = Atomic(false)

    var isRaised: Bool { value.load(ordering: .acquiring) }

    func raise() { value.store(true, ordering: .releasing) }
}
