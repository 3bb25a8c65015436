internal import Synchronization
internal import Wire

/// Runs async code on a thread of its own, so that it may also block: on a disk, a pipe or a child process.
public enum BlockingThread {
    private final class Executor: TaskExecutor {
        private let state = Mutex((jobs: [UnownedJob](), isStopped: false))
        private let wakeUp: EventFD

        init() throws(SystemError) { wakeUp = try EventFD() }

        func enqueue(_ job: consuming ExecutorJob) {
            let job = UnownedJob(job)
            // Once the lock is released, the job may finish and the executor may be freed.
            state.withLock {
                $0.jobs.append(job)
                wakeUp.signal()
            }
        }

        func stop() {
            state.withLock { $0.isStopped = true }
            wakeUp.signal()
        }

        func run() {
            while true {
                wakeUp.clear()
                let (jobs, isStopped) = state.withLock { state in
                    defer { state.jobs = [] }
                    return (state.jobs, state.isStopped)
                }
                for job in jobs { job.runSynchronously(on: asUnownedTaskExecutor()) }
                guard jobs.isEmpty else { continue }
                if isStopped { return }
                _ = wakeUp.wait(until: MonotonicClock.now().advanced(by: .seconds(3600)))
            }
        }
    }

    /// Runs `body` and its child tasks on a new thread. Throws a `SystemError` if there can be no further thread.
    ///
    /// Cancellation doesn't interrupt a call that blocks. Don't call it from an actor, which `body` would block.
    /// - Parameter keepsCapabilities: If false, the thread has no capabilities, and neither have the programs and
    ///   threads that it starts. Those may include a worker of the global executor.
    public static func run<Value: Sendable>(
        name: String, keepsCapabilities: Bool = false, _ body: () async throws -> Value
    ) async throws -> Value {
        let executor = try Executor()
        _ = try NamedThread(name: name) {
            if !keepsCapabilities { _ = Capabilities.dropAll() }
            executor.run()
        }
        defer { executor.stop() }
        let result = await withTaskExecutorPreference(executor) { () async -> Result<Value, any Error> in
            // A task only moves to its preferred executor when it suspends.
            await Task.yield()
            do { return .success(try await body()) } catch { return .failure(error) }
        }
        await Task.yield()
        return try result.get()
    }
}
