internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle

/// The node thread as a service: it starts the thread, asks it to stop, and waits until it has.
struct NodeThread: ThreadService {
    private let setup: NodeSetup

    /// Among the real-time threads this one is in nobody's way: it sleeps nearly always, and needs microseconds.
    private static let realTimePriority: Int32 = 20

    init(_ setup: NodeSetup) { self.setup = setup }

    func run() async throws {
        let farewell = setup.farewell
        let ending = try await withTaskCancellationHandler {
            try await withGracefulShutdownHandler {
                try await runThread()
            } onGracefulShutdown: {
                farewell.stop()
            }
        } onCancel: {
            farewell.beginAnew()
        }
        guard case .failed(let error) = ending else { return }
        farewell.beginAnew()
        throw Obstacle("\(error)", remedy: .time(.seconds(10)), in: setup.configuration)
    }

    let threadName = "bramble-node"

    func end() { setup.mailbox.post(.stop) }

    func work() -> NodeLoop.Ending {
        let grant = RealTime.request(priority: Self.realTimePriority)
        let warnings = grant.isComplete ? [] : ["\(grant)"]
        setup.facts.update {
            $0.isRealTime = grant.priority != nil
            $0.warnings += warnings
        }
        if !grant.isComplete { setup.logger.warning("\(grant)") }
        do {
            return try NodeLoop(setup).run()
        } catch {
            return .failed(error)
        }
    }
}
