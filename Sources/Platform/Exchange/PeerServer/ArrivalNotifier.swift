internal import NIOCore
internal import Synchronization

/// Wakes pending chunk requests when this node receives a chunk that it can relay.
final class ArrivalNotifier: Sendable {
    private struct State {
        var generation: UInt64 = 0
        var waiters: [EventLoopPromise<Void>] = []
    }

    private let state = Mutex(State())

    /// The number of notifications so far.
    var generation: UInt64 { state.withLock { $0.generation } }

    func notify() {
        let waiters = state.withLock { state in
            state.generation += 1
            defer { state.waiters = [] }
            return state.waiters
        }
        for promise in waiters { promise.succeed() }
    }

    /// Returns a future that succeeds at the first notification after `generation`, or when `timeout` has passed.
    func wait(after generation: UInt64, within timeout: TimeAmount, on eventLoop: any EventLoop) -> EventLoopFuture<
        Void
    > {
        let promise = eventLoop.makePromise(of: Void.self)
        let wasNotified = state.withLock { state in
            if state.generation == generation { state.waiters.append(promise) }
            return state.generation != generation
        }
        if wasNotified {
            promise.succeed()
        } else {
            // Completing a promise a second time has no effect.
            let timeoutTask = eventLoop.scheduleTask(in: timeout) { promise.succeed() }
            promise.futureResult.whenComplete { _ in timeoutTask.cancel() }
        }
        return promise.futureResult
    }
}
