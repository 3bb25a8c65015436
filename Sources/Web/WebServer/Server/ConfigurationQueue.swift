internal import Synchronization

/// Holds the server's latest configuration, and passes changes to the task that runs the server.
final class ConfigurationQueue: Sendable {
    private struct State {
        var configuration: HTTPServer.Configuration
        /// Nil while the server isn't running.
        var wakeUp: AsyncStream<Void>.Continuation?
        /// The callers whose change hasn't been taken yet.
        var waiters: [CheckedContinuation<Void, Never>] = []
    }

    private let state: Mutex<State>

    init(_ configuration: HTTPServer.Configuration) { state = Mutex(State(configuration: configuration)) }

    /// The latest configuration.
    var latest: HTTPServer.Configuration { state.withLock { $0.configuration } }

    /// Replaces the configuration. While the queue is open, waits until the change has been applied.
    func submit(_ configuration: HTTPServer.Configuration) async {
        await withCheckedContinuation { (waiter: CheckedContinuation<Void, Never>) in
            state.withLock { state in
                state.configuration = configuration
                guard let wakeUp = state.wakeUp else { return waiter.resume() }
                state.waiters.append(waiter)
                wakeUp.yield()
            }
        }
    }

    /// Starts queueing changes. The stream has an element for each change and each ``wakeUp()``, coalesced.
    func open() -> AsyncStream<Void> {
        let (wakeUps, wakeUp) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        state.withLock { $0.wakeUp = wakeUp }
        return wakeUps
    }

    /// Wakes the server's task without a change.
    func wakeUp() { state.withLock { _ = $0.wakeUp?.yield() } }

    /// Calls `apply` with the latest configuration and whether it has changed, then resumes those who changed it.
    func take(_ apply: (HTTPServer.Configuration, _ isChanged: Bool) async -> Void) async {
        let (configuration, waiters) = state.withLock { state in
            defer { state.waiters = [] }
            return (state.configuration, state.waiters)
        }
        await apply(configuration, !waiters.isEmpty)
        for waiter in waiters { waiter.resume() }
    }

    /// Stops queueing changes, and resumes all callers that wait.
    func close() {
        state.withLock { state in
            for waiter in state.waiters { waiter.resume() }
            (state.wakeUp, state.waiters) = (nil, [])
        }
    }
}
