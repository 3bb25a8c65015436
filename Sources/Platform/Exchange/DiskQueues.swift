internal import Dispatch
internal import Synchronization

/// Runs the disk work of all exchanges. Two threads at most leave a Pi's cores for other work.
enum DiskQueues {
    private struct State {
        var pending: [@Sendable () -> Void] = []
        /// A serial queue gets its own thread while it has work, so it doesn't block Swift's cooperative pool.
        var idleQueues = (0..<2).map { _ in DispatchQueue(label: "bramble-exchange") }
    }

    private static let state = Mutex(State())

    /// Runs blocking work in FIFO order. The work runs to completion even if the task is cancelled.
    static func run<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            let idle = state.withLock { state in
                state.pending.append { continuation.resume(with: Result(catching: work)) }
                return state.idleQueues.popLast()
            }
            if let idle { idle.async { while let job = nextJob(on: idle) { job() } } }
        }
    }

    /// Marks the queue as idle if there is no job.
    private static func nextJob(on queue: DispatchQueue) -> (@Sendable () -> Void)? {
        state.withLock { state in
            guard state.pending.isEmpty else { return state.pending.removeFirst() }
            state.idleQueues.append(queue)
            return nil
        }
    }
}
