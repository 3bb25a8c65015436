package import NIOCore

/// Defers the flushes of one event loop's connections until the loop has handled all pending reads.
///
/// Under load, this is about 10% faster than flushing after each request. The first flush of each loop iteration is
/// immediate, because on a quiet node it is the only one.
package final class FlushBatch {
    private var pending: [ChannelPipeline] = []
    private var isBatching = false

    package init() {}

    /// Flushes a connection, either now or at the end of this loop iteration.
    package func flush(_ context: ChannelHandlerContext) {
        guard !isBatching else { return pending.append(context.pipeline) }
        isBatching = true
        context.flush()
        context.eventLoop.assumeIsolated().execute { self.flushAll() }
    }

    private func flushAll() {
        // A flush can append to `pending`.
        var index = 0
        while index < pending.count {
            pending[index].flush()
            index += 1
        }
        pending.removeAll(keepingCapacity: true)
        isBatching = false
    }
}
