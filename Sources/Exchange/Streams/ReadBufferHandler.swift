internal import NIOCore
internal import NIOSSL

/// The end of a connection's pipeline: holds what came until it is asked for, and stops reading when it holds much.
final class Inlet: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// So much is held at most, and one read more.
    private static let room = 256 << 10

    private var held = ByteBuffer()
    private var waiting: EventLoopPromise<ByteBuffer>?
    private var timeout: Scheduled<Void>?
    private var error: StreamError?
    private var context: ChannelHandlerContext?
    /// Called when the first bytes come: only who has a key can send some.
    private var onProof: (() -> Void)?

    init(onProof: (() -> Void)? = nil) { self.onProof = onProof }

    /// Hands over what has come and was not asked for before. If there is nothing, it comes as soon as there is.
    func next(within limit: TimeAmount, to promise: EventLoopPromise<ByteBuffer>) {
        if held.readableBytes > 0 {
            let isFull = held.readableBytes >= Self.room
            promise.succeed(held)
            held = ByteBuffer()
            if isFull { context?.read() }
        } else if let error {
            promise.fail(error)
        } else {
            waiting = promise
            timeout = promise.futureResult.eventLoop.assumeIsolated().scheduleTask(in: limit) { self.end(.timedOut) }
        }
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { context.read() }
    }

    func handlerRemoved(context: ChannelHandlerContext) { (self.context, onProof) = (nil, nil) }

    func channelActive(context: ChannelHandlerContext) {
        context.read()
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if let onProof {
            self.onProof = nil
            onProof()
        }
        if held.readableBytes == 0 { held = bytes } else { held.writeBuffer(&bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if held.readableBytes > 0, let waiting = stopWaiting() {
            waiting.succeed(held)
            held = ByteBuffer()
        }
        if held.readableBytes < Self.room { context.read() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if case .handshakeFailed = error as? NIOSSLError { return end(.keyRefused) }
        end(.closed)
    }

    func channelInactive(context: ChannelHandlerContext) { end(.closed) }

    /// The first reason is the one that counts.
    private func end(_ reason: StreamError) {
        if error == nil { error = reason }
        stopWaiting()?.fail(error ?? reason)
        context?.close(promise: nil)
    }

    private func stopWaiting() -> EventLoopPromise<ByteBuffer>? {
        timeout?.cancel()
        defer { (waiting, timeout) = (nil, nil) }
        return waiting
    }
}
