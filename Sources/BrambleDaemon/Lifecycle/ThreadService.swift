internal import LinuxPlatform
internal import ServiceLifecycle
internal import Synchronization
internal import Wire

/// A service whose work is done by one thread.
protocol ThreadService: Service {
    /// What the work comes to.
    associatedtype ThreadResult: Sendable
    /// The thread's name.
    var threadName: String { get }
    /// The work, on its thread.
    func threadMain() -> ThreadResult
    /// Asks the work to end; called on any thread, and perhaps twice.
    func requestStop()
}

extension ThreadService {
    /// Starts the thread, asks it to end when the service is to, and waits until it has.
    func runThread() async throws -> ThreadResult {
        let thread = try NamedThread(name: threadName) { threadMain() }
        return await withTaskCancellationHandler {
            await withGracefulShutdownHandler {
                await thread.value()
            } onGracefulShutdown: {
                requestStop()
            }
        } onCancel: {
            requestStop()
        }
    }
}

extension ThreadService where ThreadResult == Void {
    func run() async throws { try await runThread() }

    /// The same for work that writes to a disk. A stop must not wait for a card that does not answer any more: after `patience`, what it
    /// has not taken is left.
    func runThread(stopTimeout timeout: Duration) async throws {
        let exited = AtomicFlag()
        _ = try NamedThread(name: threadName) {
            self.threadMain()
            exited.set()
        }
        try? await gracefulShutdown()
        requestStop()
        let deadline = MonotonicClock.now().advanced(by: timeout)
        // In a task of its own, for this one may have been cancelled.
        await Task {
            while !exited.isSet, MonotonicClock.now() < deadline { try? await Task.sleep(for: .milliseconds(10)) }
        }.value
    }
}

/// Says once, to any thread, that something has happened.
private final class AtomicFlag: Sendable {
    private let value = Atomic(false)

    var isSet: Bool { value.load(ordering: .acquiring) }

    func set() { value.store(true, ordering: .releasing) }
}
