internal import NIOCore

/// Connections on one event loop take turns: a client that takes everything at once would keep the others waiting.
enum TimeSlice {
    /// The longest time that one connection works before the others.
    static let maxDuration = TimeAmount.milliseconds(5)

    /// Goes on when the event loop has looked after the others. To be called on the event loop.
    static func resumeAfterYielding(on eventLoop: any EventLoop, _ work: @escaping () -> Void) {
        let eventLoop = eventLoop.assumeIsolated()
        // An event loop does all that is due before it looks at its connections. A turn may end late, and then even what was to be done
        // a moment later is due. After the first, tiny task, the second one is not.
        eventLoop.execute { _ = eventLoop.scheduleTask(in: .microseconds(200), work) }
    }
}
