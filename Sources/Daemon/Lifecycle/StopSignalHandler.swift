internal import ServiceLifecycle
internal import UnixSignals

/// Handles SIGTERM and SIGINT for the whole process.
///
/// The daemon runs one service group after another. A group's own signal handling would lose a signal that arrives
/// while it shuts down, or before the next one runs.
actor StopSignalHandler {
    /// Whether a signal has arrived.
    private(set) var isStopRequested = false
    private var current: (group: ServiceGroup, onStop: @Sendable () -> Void)?
    private var isTrapping = false

    /// Runs a group, and shuts it down gracefully if a signal arrives or has arrived. `onStop` is called first.
    func run(_ group: ServiceGroup, onStop: @escaping @Sendable () -> Void = {}) async throws {
        current = (group, onStop)
        defer { current = nil }
        await trapSignals()
        if isStopRequested { await stop() }
        try await group.run()
    }

    /// Until the first call, a signal kills the process, which also ends a first start that hangs.
    private func trapSignals() async {
        guard !isTrapping else { return }
        isTrapping = true
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        // Unstructured, because it must outlive each group. It ends with the process.
        Task { for await _ in signals { await stop() } }
    }

    private func stop() async {
        isStopRequested = true
        current?.onStop()
        await current?.group.triggerGracefulShutdown()
    }
}
