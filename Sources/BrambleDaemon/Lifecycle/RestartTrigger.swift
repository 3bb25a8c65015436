internal import ServiceLifecycle
internal import UnixSignals

/// Ends when a restart is requested. Its group then shuts down gracefully, and the daemon starts again in-process.
struct RestartTrigger: Service {
    private let shutdown: Shutdown
    private let requests: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation

    init(_ shutdown: Shutdown) {
        self.shutdown = shutdown
        (requests, continuation) = AsyncStream.makeStream()
    }

    func request() { continuation.yield() }

    func run() async {
        for await _ in requests.cancelOnGracefulShutdown() { return shutdown.startPlannedRestart() }
    }
}

/// Turns a planned restart into a stop if SIGTERM or SIGINT arrives. A group that is shutting down ignores them.
struct StopSignalMonitor: Service {
    let shutdown: Shutdown

    func run() async {
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        for await _ in signals.cancelOnGracefulShutdown() { shutdown.startFinalStop() }
    }
}
