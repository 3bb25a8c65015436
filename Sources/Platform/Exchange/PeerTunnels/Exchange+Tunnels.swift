package import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import NIOTLS
package import Wire

/// Why a tunnel to an app on a peer could not be opened.
package enum PeerTunnelError: Error {
    /// The node can't be reached, or it has no such app.
    case unreachable
    /// The app is not listening.
    case refused
    /// The node or the app did not respond in time.
    case timedOut
}

extension Exchange {
    /// Opens a tunnel to an app on the node whose exchange listens at `peer`. The returned channel carries the app's
    /// bytes. `handshakeTimeout` starts when the peer's kernel has accepted the connection.
    package func openTunnel(
        to peer: Wire.SocketAddress, app: String, within timeout: TimeAmount, handshakeTimeout: TimeAmount? = nil,
        on eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        openTunnel(to: peer, app, (timeout, handshakeTimeout ?? timeout), eventLoop, keys().keys[...])
    }

    private typealias Timeouts = (connect: TimeAmount, handshake: TimeAmount)

    /// Tries each key in turn, because the peer may not have the newest one yet.
    private func openTunnel(
        to peer: Wire.SocketAddress, _ app: String, _ timeout: Timeouts, _ eventLoop: any EventLoop,
        _ keys: ArraySlice<ClusterKey>
    ) -> EventLoopFuture<any Channel> {
        guard let key = keys.first else { return eventLoop.makeFailedFuture(PeerTunnelError.unreachable) }
        return connectTunnel(to: peer, app, timeout, eventLoop, key).flatMapError { [self] error in
            guard case .handshakeFailed? = error as? NIOSSLError, keys.count > 1 else {
                return eventLoop.makeFailedFuture(error is PeerTunnelError ? error : PeerTunnelError.unreachable)
            }
            return openTunnel(to: peer, app, timeout, eventLoop, keys.dropFirst())
        }
    }

    private func connectTunnel(
        to peer: Wire.SocketAddress, _ app: String, _ timeout: Timeouts, _ eventLoop: any EventLoop, _ key: ClusterKey
    ) -> EventLoopFuture<any Channel> {
        let opened = eventLoop.makePromise(of: (any Channel).self)
        do {
            let connected = ClientBootstrap(group: eventLoop)
                .withBackpressure(within: timeout.connect)
                .channelOption(.socketOption(.so_keepalive), value: 1)
                .channelOption(KeepAlive.idle, value: 30)
                .channelOption(KeepAlive.interval, value: 10)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandlers(
                            PeerTLS.makeClientHandler(key, isTunnel: true),
                            PeerTunnelClientHandler(app, within: timeout.handshake, opened))
                    }
                }
                .connect(to: try NIOCore.SocketAddress(peer))
            connected.whenFailure { error in
                if case .connectTimeout? = error as? ChannelError { return opened.fail(PeerTunnelError.timedOut) }
                opened.fail(PeerTunnelError.unreachable)
            }
        } catch {
            opened.fail(error)
        }
        return opened.futureResult
    }
}

/// The client side of the tunnel handshake: sends the app's name and waits for the `PeerTunnelStatus`.
private final class PeerTunnelClientHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let app: String
    private let handshakeTimeout: TimeAmount
    private var opened: EventLoopPromise<any Channel>?
    private var timeoutTask: Scheduled<Void>?

    init(_ app: String, within handshakeTimeout: TimeAmount, _ opened: EventLoopPromise<any Channel>) {
        (self.app, self.handshakeTimeout, self.opened) = (app, handshakeTimeout, opened)
    }

    func channelActive(context: ChannelHandlerContext) {
        let channel = context.channel
        timeoutTask = context.eventLoop.assumeIsolated().scheduleTask(in: handshakeTimeout) {
            self.finish(.failure(PeerTunnelError.timedOut), channel)
        }
        context.fireChannelActive()
        context.read()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted(let negotiated)? = event as? TLSUserEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        guard negotiated == PeerTLS.tunnelProtocol else {
            return finish(.failure(PeerTunnelError.unreachable), context.channel)
        }
        var name = ByteBuffer(integer: UInt8(clamping: app.utf8.count))
        name.writeString(app)
        context.writeAndFlush(wrapOutboundOut(name), promise: nil)
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        switch bytes.readInteger(as: UInt8.self).flatMap(PeerTunnelStatus.init) {
        case .open:
            // The caller adds its handlers when the promise completes, so they receive the app's first bytes.
            finish(.success(context.channel), context.channel)
            if bytes.readableBytes > 0 { context.fireChannelRead(NIOAny(bytes)) }
        case .refused: finish(.failure(PeerTunnelError.refused), context.channel)
        case .timedOut: finish(.failure(PeerTunnelError.timedOut), context.channel)
        case .unknownApp, nil: finish(.failure(PeerTunnelError.unreachable), context.channel)
        }
        if opened == nil { context.pipeline.syncOperations.removeHandler(self, promise: nil) }
    }

    /// Completes the handshake promise once, and closes the channel on failure.
    private func finish(_ result: Result<any Channel, any Error>, _ channel: any Channel) {
        timeoutTask?.cancel()
        guard let opened else { return }
        self.opened = nil
        if case .failure = result { channel.close(promise: nil) }
        opened.completeWith(result)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { finish(.failure(error), context.channel) }

    func channelInactive(context: ChannelHandlerContext) {
        finish(.failure(PeerTunnelError.unreachable), context.channel)
        context.fireChannelInactive()
    }
}
