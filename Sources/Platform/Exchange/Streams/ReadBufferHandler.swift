internal import NIOCore
internal import NIOSSL

/// The last handler of a pipeline: buffers inbound bytes for `ByteStream`, and applies backpressure when the buffer is
/// full.
final class ReadBufferHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// Reading pauses at this many buffered bytes. One read may exceed the limit.
    private static let highWatermark = 256 << 10

    private var buffer = ByteBuffer()
    private var pendingRead: EventLoopPromise<ByteBuffer>?
    private var timeoutTask: Scheduled<Void>?
    private var error: StreamError?
    private var context: ChannelHandlerContext?
    /// Called when the first decrypted bytes arrive, which proves that the peer has a cluster key.
    private var onAuthenticated: (() -> Void)?

    init(onAuthenticated: (() -> Void)? = nil) { self.onAuthenticated = onAuthenticated }

    /// Completes the promise with the buffered bytes, or with the next ones that arrive within `timeout`.
    func read(within timeout: TimeAmount, to promise: EventLoopPromise<ByteBuffer>) {
        if buffer.readableBytes > 0 {
            let isFull = buffer.readableBytes >= Self.highWatermark
            promise.succeed(buffer)
            buffer = ByteBuffer()
            if isFull { context?.read() }
        } else if let error {
            promise.fail(error)
        } else {
            pendingRead = promise
            timeoutTask = promise.futureResult.eventLoop.assumeIsolated().scheduleTask(in: timeout) {
                self.fail(.timedOut)
            }
        }
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { context.read() }
    }

    func handlerRemoved(context: ChannelHandlerContext) { (self.context, onAuthenticated) = (nil, nil) }

    func channelActive(context: ChannelHandlerContext) {
        context.read()
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if let onAuthenticated {
            self.onAuthenticated = nil
            onAuthenticated()
        }
        if buffer.readableBytes == 0 { buffer = bytes } else { buffer.writeBuffer(&bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if buffer.readableBytes > 0, let promise = takePendingRead() {
            promise.succeed(buffer)
            buffer = ByteBuffer()
        }
        if buffer.readableBytes < Self.highWatermark { context.read() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if case .handshakeFailed = error as? NIOSSLError { return fail(.keyRefused) }
        fail(.closed)
    }

    func channelInactive(context: ChannelHandlerContext) { fail(.closed) }

    /// Fails the pending read and closes the connection. Only the first error is kept.
    private func fail(_ reason: StreamError) {
        if error == nil { error = reason }
        takePendingRead()?.fail(error ?? reason)
        context?.close(promise: nil)
    }

    private func takePendingRead() -> EventLoopPromise<ByteBuffer>? {
        timeoutTask?.cancel()
        defer { (pendingRead, timeoutTask) = (nil, nil) }
        return pendingRead
    }
}
