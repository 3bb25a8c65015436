internal import NIOCore
internal import NIOSSL
internal import NIOTLS

/// A connection over HTTPS until both sides have agreed on keys: then it becomes one that speaks HTTP/2 or HTTP/1.1.
final class SecureOpening: ChannelInboundHandler, RemovableChannelHandler, ServedConnection {
    typealias InboundIn = ByteBuffer

    private let loop: LoopState
    private var context: ChannelHandlerContext?
    private let since = NIODeadline.now()
    private var isCounted = false

    init(_ loop: LoopState) { self.loop = loop }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {
        guard loop.add(self, of: Visitor(context.channel)) else { return context.close(promise: nil) }
        isCounted = true
        context.fireChannelActive()
        context.read()
    }

    func channelInactive(context: ChannelHandlerContext) {
        if isCounted { loop.remove(self) }
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // The last word of the handshake may find nobody any more.
        guard case .handshakeCompleted(let agreed)? = event as? TLSUserEvent, context.channel.isActive else {
            return context.fireUserInboundEventTriggered(event)
        }
        do {
            try goOn(agreed == "h2", context)
        } catch {
            context.close(promise: nil)
        }
    }

    private func goOn(_ speaksHTTP2: Bool, _ context: ChannelHandlerContext) throws {
        let pipeline = context.pipeline.syncOperations
        isCounted = false
        if speaksHTTP2 {
            let connection = HTTP2Connection(loop)
            loop.replace(self, with: connection)
            try pipeline.addHandler(connection, position: .after(self))
        } else {
            let connection = ConnectionHandler(loop, isSecure: true)
            loop.replace(self, with: connection)
            try pipeline.addHandler(connection, position: .after(self))
        }
        pipeline.removeHandler(self, promise: nil)
    }

    /// Whoever speaks no TLS, or breaks off.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    var isBusy: Bool { false }
    var unread: Int { 0 }
    var lastTaken: NIODeadline { since }

    func checkDeadlines(_ now: NIODeadline) {
        guard now - since > loop.settings.deadlines.head else { return }
        loop.counters.countTimeout()
        abort()
    }

    func stop() {}

    func abort() { context?.channel.closeAtOnce() }
}

extension Channel {
    /// Closes the connection without waiting for the client to agree, as an orderly end of TLS would. For its event loop.
    func closeAtOnce() {
        guard let secure = try? pipeline.syncOperations.context(handlerType: NIOSSLServerHandler.self) else {
            return close(promise: nil)
        }
        secure.close(promise: nil)
    }
}
