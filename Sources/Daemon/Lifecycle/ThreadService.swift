internal import LinuxPlatform
internal import ServiceLifecycle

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
}
