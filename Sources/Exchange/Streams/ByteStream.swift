internal import NIOCore

/// A connection to another node, read and written by one task at a time.
///
/// Cancelling the task that waits for it closes it.
struct ByteStream: Sendable {
    /// How long to wait for the other side.
    struct Timeouts: Sendable {
        /// For the next bytes.
        var read: TimeAmount
        /// Until it has taken what was written.
        var write: TimeAmount = .seconds(30)
    }

    private let channel: any Channel
    private let readBuffer: NIOLoopBound<ReadBufferHandler>
    private let timeouts: Timeouts
    private var buffer = ByteBuffer()

    /// On the channel's event loop.
    init(_ channel: any Channel, _ readBuffer: ReadBufferHandler, _ timeouts: Timeouts) {
        self.channel = channel
        self.timeouts = timeouts
        self.readBuffer = NIOLoopBound(readBuffer, eventLoop: channel.eventLoop)
    }

    var eventLoop: any EventLoop { channel.eventLoop }

    /// Whether it can still be used, as far as is known.
    var isOpen: Bool { channel.isActive }

    /// Reads exactly so many bytes.
    mutating func read(_ count: Int) async throws -> ByteBuffer {
        while buffer.readableBytes < count {
            var more = try await readMore()
            if buffer.readableBytes == 0 {
                buffer = more
            } else {
                // Else the buffer grows by all that was ever read.
                buffer.discardReadBytes()
                buffer.writeBuffer(&more)
            }
        }
        guard let bytes = buffer.readSlice(length: count) else { throw StreamError.malformed }
        return bytes
    }

    private func readMore() async throws -> ByteBuffer {
        let promise = eventLoop.makePromise(of: ByteBuffer.self)
        eventLoop.execute { [readBuffer, timeouts] in readBuffer.value.read(within: timeouts.read, to: promise) }
        return try await closingWhenCancelled(promise.futureResult)
    }

    /// Begins to write. The future succeeds when the other side's system has taken it, nearly.
    func write(_ bytes: ByteBuffer) -> EventLoopFuture<Void> {
        let written = channel.writeAndFlush(bytes)
        let timeout = eventLoop.scheduleTask(in: timeouts.write) { [channel] in channel.close(promise: nil) }
        written.whenComplete { _ in timeout.cancel() }
        return written
    }

    /// Waits for something that happens to this connection.
    func closingWhenCancelled<Value: Sendable>(_ future: EventLoopFuture<Value>) async throws -> Value {
        try await withTaskCancellationHandler {
            try await future.get()
        } onCancel: { [channel] in
            channel.close(promise: nil)
        }
    }

    /// Closes it after a while, unless the result is cancelled.
    func close(in time: TimeAmount) -> Scheduled<Void> {
        eventLoop.scheduleTask(in: time) { [channel] in channel.close(promise: nil) }
    }

    func close() { channel.close(promise: nil) }
}
