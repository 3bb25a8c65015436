internal import NIOCore
internal import Synchronization

/// Rings when something has come that others may be waiting for.
final class ArrivalBell: Sendable {
    private struct State {
        var rings: UInt64 = 0
        var waiting: [EventLoopPromise<Void>] = []
    }

    private let state = Mutex(State())

    /// How often it has rung.
    var rings: UInt64 { state.withLock { $0.rings } }

    func ring() {
        let waiting = state.withLock { state in
            state.rings += 1
            defer { state.waiting = [] }
            return state.waiting
        }
        for promise in waiting { promise.succeed() }
    }

    /// Waits until it has rung more often than this, but not past the limit.
    func next(after rings: UInt64, within limit: TimeAmount, on eventLoop: any EventLoop) -> EventLoopFuture<Void> {
        let promise = eventLoop.makePromise(of: Void.self)
        let isOver = state.withLock { state in
            if state.rings == rings { state.waiting.append(promise) }
            return state.rings != rings
        }
        if isOver {
            promise.succeed()
        } else {
            // What is decided already stays as it is.
            let timeout = eventLoop.scheduleTask(in: limit) { promise.succeed() }
            promise.futureResult.whenComplete { _ in timeout.cancel() }
        }
        return promise.futureResult
    }
}
