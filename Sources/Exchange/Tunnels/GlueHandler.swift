internal import NIOCore

/// One of two ends between which bytes are passed on. Each is read no faster than the other takes what comes.
final class GlueHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let isEncrypted: Bool
    private var partner: GlueHandler?
    private var context: ChannelHandlerContext?
    private var hasPendingRead = false

    private init(isEncrypted: Bool) { self.isEncrypted = isEncrypted }

    /// Both ends, for two connections on one event loop.
    static func pair(isEncrypted: (Bool, Bool)) -> (GlueHandler, GlueHandler) {
        let pair = (GlueHandler(isEncrypted: isEncrypted.0), GlueHandler(isEncrypted: isEncrypted.1))
        (pair.0.partner, pair.1.partner) = (pair.1, pair.0)
        return pair
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        partner?.readIfPartnerWritable()
        readIfPartnerWritable()
    }

    func handlerRemoved(context: ChannelHandlerContext) { (self.context, partner) = (nil, nil) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { partner?.write(unwrapInboundIn(data)) }

    func channelReadComplete(context: ChannelHandlerContext) {
        partner?.context?.flush()
        if !isEncrypted { QuickAck.enable(context.channel) }
        hasPendingRead = true
        readIfPartnerWritable()
    }

    /// Reads on if the other end takes what comes.
    private func readIfPartnerWritable() {
        guard let context, let partnerContext = partner?.context else {
            hasPendingRead = true
            return
        }
        guard partnerContext.channel.isWritable else {
            hasPendingRead = true
            return
        }
        hasPendingRead = false
        context.read()
    }

    private func write(_ bytes: ByteBuffer) {
        context?.write(isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)), promise: nil)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable, let partner, partner.hasPendingRead { partner.readIfPartnerWritable() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        let partner = partner
        self.partner = nil
        // All that was passed on goes out before the end.
        if let partnerContext = partner?.context {
            let sent = partnerContext.eventLoop.makePromise(of: Void.self)
            sent.futureResult.assumeIsolated().whenComplete { _ in partnerContext.close(promise: nil) }
            partnerContext.writeAndFlush(
                partner?.isEncrypted == true ? NIOAny(ByteBuffer()) : NIOAny(IOData.byteBuffer(ByteBuffer())),
                promise: sent)
        }
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
