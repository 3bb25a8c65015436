internal import LinuxPlatform
internal import ServiceLifecycle
internal import Synchronization
internal import Wire

/// A service that runs on its own dedicated thread.
protocol ThreadService: Service {
    /// The value that the thread returns.
    associatedtype ThreadResult: Sendable
    /// The thread's name.
    var threadName: String { get }
    /// The thread's body.
    func threadMain() -> ThreadResult
    /// Asks `threadMain` to return. May be called from any thread, and more than once.
    func requestStop()
}

extension ThreadService {
    /// Starts the thread, requests a stop on graceful shutdown or cancellation, and waits for the thread to exit.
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

    /// Like `runThread()`, for threads that write to disk. Shutdown must not hang on an unresponsive SD card, so the
    /// thread and its unwritten data are abandoned after `timeout`.
    func runThread(stopTimeout timeout: Duration) async throws {
        let exited = AtomicFlag()
        _ = try NamedThread(name: threadName) {
            self.threadMain()
            exited.set()
        }
        try? await gracefulShutdown()
        requestStop()
        let deadline = MonotonicClock.now().advanced(by: timeout)
        // Wait in a new task, because this one may have been cancelled.
        await Task {
            while !exited.isSet, MonotonicClock.now() < deadline { try? await Task.sleep(for: .milliseconds(10)) }
        }.value
    }
}

/// A thread-safe flag that can only be set.
private final class AtomicFlag: Sendable {
    private let value = Atomic(false)

    var isSet: Bool { value.load(ordering: .acquiring) }

    func set() { value.store(true, ordering: .releasing) }
}
