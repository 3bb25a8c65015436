internal import FeatureKit
internal import LinuxPlatform
internal import ServiceLifecycle
internal import Wire

/// Ends when a restart is requested. Its group then shuts down gracefully, and the daemon starts again in-process.
struct RestartTrigger: Service {
    private let shutdown: Shutdown
    private let isBusy: @Sendable () -> Bool
    private let requests: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation

    /// How long a restart waits while the daemon is busy.
    private static let maxDelay = Duration.seconds(300)

    /// - Parameter isBusy: Whether a restart would cancel work that the next start doesn't repeat.
    init(_ shutdown: Shutdown, isBusy: @escaping @Sendable () -> Bool) {
        (self.shutdown, self.isBusy) = (shutdown, isBusy)
        (requests, continuation) = AsyncStream.makeStream()
    }

    func request() { continuation.yield() }

    func run() async {
        for await _ in requests.cancelOnGracefulShutdown() {
            let deadline = MonotonicClock.now().advanced(by: Self.maxDelay)
            while isBusy(), MonotonicClock.now() < deadline {
                guard await sleepUnlessCancelled(.milliseconds(20)), !Task.isShuttingDownGracefully else { return }
            }
            return shutdown.startPlannedRestart()
        }
    }
}
