internal import HTTPCore
internal import NIOCore
internal import NIOSSL
internal import NIOTLS

/// Tracks an HTTPS connection during the TLS handshake, then replaces itself with the HTTP/2 or HTTP/1.1 handler that
/// ALPN selected.
final class ALPNHandler: ChannelInboundHandler, RemovableChannelHandler, ServedConnection {
    typealias InboundIn = ByteBuffer

    private let loop: EventLoopState
    private var context: ChannelHandlerContext?
    private let acceptedAt = NIODeadline.now()
    private var isRegistered = false

    init(_ loop: EventLoopState) { self.loop = loop }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {
        guard loop.register(self, of: ClientInfo(context.channel)) else { return context.close(promise: nil) }
        isRegistered = true
        context.fireChannelActive()
        context.read()
    }

    func channelInactive(context: ChannelHandlerContext) {
        if isRegistered { loop.unregister(self) }
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // The connection may already be closed when the handshake completes.
        guard case .handshakeCompleted(let negotiated)? = event as? TLSUserEvent, context.channel.isActive else {
            return context.fireUserInboundEventTriggered(event)
        }
        do {
            try installHTTPHandler(negotiated == "h2", context)
        } catch {
            context.close(promise: nil)
        }
    }

    private func installHTTPHandler(_ isHTTP2: Bool, _ context: ChannelHandlerContext) throws {
        let pipeline = context.pipeline.syncOperations
        isRegistered = false
        if isHTTP2 {
            let connection = HTTP2Connection(loop)
            loop.replace(self, with: connection)
            try pipeline.addHandler(connection, position: .after(self))
        } else {
            let connection = HTTP1Connection(loop, isSecure: true)
            loop.replace(self, with: connection)
            try pipeline.addHandler(connection, position: .after(self))
        }
        pipeline.removeHandler(self, promise: nil)
    }

    /// Closes when the client doesn't speak TLS or aborts the handshake.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    var isBusy: Bool { false }
    var bufferedByteCount: Int { 0 }
    var lastReadProgress: NIODeadline { acceptedAt }

    func checkDeadlines(_ now: NIODeadline) {
        guard now - acceptedAt > loop.settings.timeouts.head else { return }
        loop.counters.recordTimeout()
        abort()
    }

    /// Does nothing: the handshake continues, and the HTTP handler closes after its first response.
    func closeGracefully() {}

    func abort() { context?.channel.closeImmediately() }
}

extension Channel {
    /// Closes the connection without waiting for the client's TLS `close_notify`. Call only on the channel's event
    /// loop.
    func closeImmediately() {
        guard let tlsContext = try? pipeline.syncOperations.context(handlerType: NIOSSLServerHandler.self) else {
            return close(promise: nil)
        }
        tlsContext.close(promise: nil)
    }
}
