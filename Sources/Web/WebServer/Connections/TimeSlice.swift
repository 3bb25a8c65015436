internal import NIOCore

/// Cooperative scheduling between the connections of an event loop, so that one fast client can't starve the others.
enum TimeSlice {
    /// How long one connection may run before it yields.
    static let maxDuration = TimeAmount.milliseconds(5)

    /// Runs `work` after the event loop has polled its other connections. Call only on that event loop.
    static func resumeAfterYielding(on eventLoop: any EventLoop, _ work: @escaping () -> Void) {
        let eventLoop = eventLoop.assumeIsolated()
        // An event loop runs all due tasks before it polls for I/O, and after a long slice even a slightly delayed task
        // is already due. Scheduling from a second, short task avoids that.
        eventLoop.execute { _ = eventLoop.scheduleTask(in: .microseconds(200), work) }
    }
}
