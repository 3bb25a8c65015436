package import NIOCore

/// One of a pair of handlers that relay bytes between two channels. Each reads only while its partner's channel is
/// writable.
package final class GlueHandler: ChannelInboundHandler {
    package typealias InboundIn = ByteBuffer
    package typealias OutboundOut = ByteBuffer

    /// Whether the channel uses TLS. The TLS handler takes a `ByteBuffer`, and a plain socket takes `IOData`.
    private let isEncrypted: Bool
    private let usesQuickAck: Bool
    private var partner: GlueHandler?
    private var context: ChannelHandlerContext?
    private var hasPendingRead = false

    private init(isEncrypted: Bool, quickAck: Bool) {
        (self.isEncrypted, usesQuickAck) = (isEncrypted, quickAck && !isEncrypted)
    }

    /// Creates a matched pair for two channels on the same event loop.
    /// - Parameter quickAck: Whether plain channels use `QuickAck`. That costs a system call and a packet for each read,
    ///   and only helps a program that doesn't set `TCP_NODELAY`.
    package static func pair(isEncrypted: (Bool, Bool), quickAck: Bool) -> (GlueHandler, GlueHandler) {
        let pair = (
            GlueHandler(isEncrypted: isEncrypted.0, quickAck: quickAck),
            GlueHandler(isEncrypted: isEncrypted.1, quickAck: quickAck)
        )
        (pair.0.partner, pair.1.partner) = (pair.1, pair.0)
        return pair
    }

    package func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        partner?.readIfPartnerWritable()
        readIfPartnerWritable()
    }

    package func handlerRemoved(context: ChannelHandlerContext) { (self.context, partner) = (nil, nil) }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) { partner?.write(unwrapInboundIn(data)) }

    package func channelReadComplete(context: ChannelHandlerContext) {
        partner?.context?.flush()
        if usesQuickAck { QuickAck.enable(context.channel) }
        hasPendingRead = true
        readIfPartnerWritable()
    }

    /// Reads if the partner's channel is writable, and otherwise defers the read.
    private func readIfPartnerWritable() {
        guard let context, let partnerContext = partner?.context, partnerContext.channel.isWritable else {
            hasPendingRead = true
            return
        }
        hasPendingRead = false
        context.read()
    }

    private func write(_ bytes: ByteBuffer) {
        context?.write(isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)), promise: nil)
    }

    package func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable, let partner, partner.hasPendingRead { partner.readIfPartnerWritable() }
    }

    package func channelInactive(context: ChannelHandlerContext) {
        let partner = partner
        self.partner = nil
        // Flush all relayed bytes before closing the partner's channel.
        if let partnerContext = partner?.context {
            let sent = partnerContext.eventLoop.makePromise(of: Void.self)
            sent.futureResult.assumeIsolated().whenComplete { _ in partnerContext.close(promise: nil) }
            partnerContext.writeAndFlush(
                partner?.isEncrypted == true ? NIOAny(ByteBuffer()) : NIOAny(IOData.byteBuffer(ByteBuffer())),
                promise: sent)
        }
        context.fireChannelInactive()
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
