package import NIOCore

/// Output that can wait for the end of an event loop iteration.
package protocol BatchFlushable: AnyObject {
    /// Sends the output.
    func flushBatched()
}

/// Defers the writes of one event loop's connections until the loop has handled all pending reads.
///
/// Under load, handling all requests first and then sending all responses is faster than alternating between the two.
package final class FlushBatch {
    private let eventLoop: any EventLoop
    private var pending: [any BatchFlushable] = []

    package init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Flushes `output` at the end of this loop iteration.
    package func add(_ output: any BatchFlushable) {
        if pending.isEmpty { eventLoop.assumeIsolatedUnsafeUnchecked().execute { self.flushAll() } }
        pending.append(output)
    }

    private func flushAll() {
        // A flush can append to `pending`.
        var index = 0
        while index < pending.count {
            let output = pending[index]
            output.flushBatched()
            index += 1
        }
        pending.removeAll(keepingCapacity: true)
    }
}
