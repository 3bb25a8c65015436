internal import NIOCore
internal import Synchronization

/// Rings when something has come that others may be waiting for.
final class ArrivalNotifier: Sendable {
    private struct State {
        var generation: UInt64 = 0
        var waiters: [EventLoopPromise<Void>] = []
    }

    private let state = Mutex(State())

    /// How often it has rung.
    var generation: UInt64 { state.withLock { $0.generation } }

    func notify() {
        let waiters = state.withLock { state in
            state.generation += 1
            defer { state.waiters = [] }
            return state.waiters
        }
        for promise in waiters { promise.succeed() }
    }

    /// Waits until it has rung more often than this, but not past the limit.
    func wait(after generation: UInt64, within limit: TimeAmount, on eventLoop: any EventLoop) -> EventLoopFuture<Void>
    {
        let promise = eventLoop.makePromise(of: Void.self)
        let wasNotified = state.withLock { state in
            if state.generation == generation { state.waiters.append(promise) }
            return state.generation != generation
        }
        if wasNotified {
            promise.succeed()
        } else {
            // What is decided already stays as it is.
            let timeout = eventLoop.scheduleTask(in: limit) { promise.succeed() }
            promise.futureResult.whenComplete { _ in timeout.cancel() }
        }
        return promise.futureResult
    }
}
