internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle

/// The service that runs `NodeLoop` on a real-time thread.
struct NodeThread: ThreadService {
    private let setup: NodeSetup

    /// This thread doesn't starve other real-time threads: it mostly sleeps, and runs for microseconds.
    private static let realTimePriority: Int32 = 20

    init(_ setup: NodeSetup) { self.setup = setup }

    func run() async throws {
        let shutdown = setup.shutdown
        let exitReason = try await withTaskCancellationHandler {
            try await runThread()
        } onCancel: {
            shutdown.startRestart()
        }
        guard case .failed(let error) = exitReason else { return }
        shutdown.startRestart()
        throw StartupError("\(error)", retry: .afterDelay(.seconds(10)), in: setup.configuration)
    }

    let threadName = "bramble-node"

    func requestStop() { setup.mailbox.post(.stop) }

    func threadMain() -> NodeLoop.ExitReason {
        let realTimeStatus = RealTime.request(priority: Self.realTimePriority)
        let warnings = realTimeStatus.isComplete ? [] : ["\(realTimeStatus)"]
        setup.daemonState.update {
            $0.isRealTime = realTimeStatus.priority != nil
            $0.limitations += warnings
        }
        if !realTimeStatus.isComplete { setup.logger.warning("\(realTimeStatus)") }
        do {
            return try NodeLoop(setup).run()
        } catch {
            return .failed(error)
        }
    }
}
