internal import NIOCore

/// An async byte stream over a connection to a peer, used by one task at a time.
///
/// Cancelling a task that is waiting on the stream closes the connection.
struct ByteStream: Sendable {
    /// The stream's timeouts.
    struct Timeouts: Sendable {
        /// How long to wait for the next bytes.
        var read: TimeAmount
        /// How long a write may take to complete.
        var write: TimeAmount = .seconds(30)
    }

    private let channel: any Channel
    private let readBuffer: NIOLoopBound<ReadBufferHandler>
    var timeouts: Timeouts
    private var buffer = ByteBuffer()

    /// Creates a stream. Must be called on the channel's event loop.
    init(_ channel: any Channel, _ readBuffer: ReadBufferHandler, _ timeouts: Timeouts) {
        self.channel = channel
        self.timeouts = timeouts
        self.readBuffer = NIOLoopBound(readBuffer, eventLoop: channel.eventLoop)
    }

    var eventLoop: any EventLoop { channel.eventLoop }

    /// Whether the channel is still active.
    var isOpen: Bool { channel.isActive }

    /// Reads exactly `count` bytes.
    mutating func read(_ count: Int) async throws -> ByteBuffer {
        while buffer.readableBytes < count {
            var more = try await readMore()
            if buffer.readableBytes == 0 {
                buffer = more
            } else {
                // Otherwise the buffer would grow by everything ever read.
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

    /// Starts a write. The future succeeds when the socket has accepted the bytes; a timeout closes the connection.
    func write(_ bytes: ByteBuffer) -> EventLoopFuture<Void> {
        let written = channel.writeAndFlush(bytes)
        let timeout = eventLoop.scheduleTask(in: timeouts.write) { [channel] in channel.close(promise: nil) }
        written.whenComplete { _ in timeout.cancel() }
        return written
    }

    /// Awaits a future of this connection, and closes the connection if the task is cancelled.
    func closingWhenCancelled<Value: Sendable>(_ future: EventLoopFuture<Value>) async throws -> Value {
        try await withTaskCancellationHandler {
            try await future.get()
        } onCancel: { [channel] in
            channel.close(promise: nil)
        }
    }

    /// Schedules closing the connection. Cancel the returned task to keep it open.
    func close(in time: TimeAmount) -> Scheduled<Void> {
        eventLoop.scheduleTask(in: time) { [channel] in channel.close(promise: nil) }
    }

    func close() { channel.close(promise: nil) }
}
