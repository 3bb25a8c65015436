internal import NIOCore

/// Sends what the connections of one event loop have written, one after the other, when the loop has read all that has come.
///
/// Under load, this is about a tenth faster than a flush after each request.
/// The first of each round doesn't wait: on a quiet node, it is the only one.
final class FlushBatch {
    private var waiting: [ChannelPipeline] = []
    private var isOpen = false

    /// Flushes a connection, now or at the end of this round.
    func flush(_ context: ChannelHandlerContext) {
        guard !isOpen else { return waiting.append(context.pipeline) }
        isOpen = true
        context.flush()
        context.eventLoop.assumeIsolated().execute { self.flushAll() }
    }

    private func flushAll() {
        // A flush may lead to more.
        var index = 0
        while index < waiting.count {
            waiting[index].flush()
            index += 1
        }
        waiting.removeAll(keepingCapacity: true)
        isOpen = false
    }
}
