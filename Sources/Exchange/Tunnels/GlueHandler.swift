internal import NIOCore

/// One of two ends between which bytes are passed on. Each is read no faster than the other takes what comes.
final class Splice: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let isEncrypted: Bool
    private var other: Splice?
    private var context: ChannelHandlerContext?
    private var mustRead = false

    private init(isEncrypted: Bool) { self.isEncrypted = isEncrypted }

    /// Both ends, for two connections on one event loop.
    static func pair(isEncrypted: (Bool, Bool)) -> (Splice, Splice) {
        let pair = (Splice(isEncrypted: isEncrypted.0), Splice(isEncrypted: isEncrypted.1))
        (pair.0.other, pair.1.other) = (pair.1, pair.0)
        return pair
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        other?.readIfWanted()
        readIfWanted()
    }

    func handlerRemoved(context: ChannelHandlerContext) { (self.context, other) = (nil, nil) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { other?.write(unwrapInboundIn(data)) }

    func channelReadComplete(context: ChannelHandlerContext) {
        other?.context?.flush()
        if !isEncrypted { Acknowledgement.hurry(context.channel) }
        mustRead = true
        readIfWanted()
    }

    /// Reads on if the other end takes what comes.
    private func readIfWanted() {
        guard let context, let taker = other?.context else {
            mustRead = true
            return
        }
        guard taker.channel.isWritable else {
            mustRead = true
            return
        }
        mustRead = false
        context.read()
    }

    private func write(_ bytes: ByteBuffer) {
        context?.write(isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)), promise: nil)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable, let other, other.mustRead { other.readIfWanted() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        let other = other
        self.other = nil
        // All that was passed on goes out before the end.
        if let end = other?.context {
            let sent = end.eventLoop.makePromise(of: Void.self)
            sent.futureResult.assumeIsolated().whenComplete { _ in end.close(promise: nil) }
            end.writeAndFlush(
                other?.isEncrypted == true ? NIOAny(ByteBuffer()) : NIOAny(IOData.byteBuffer(ByteBuffer())),
                promise: sent)
        }
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
