internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import NIOTLS

/// The server side of the tunnel handshake: connects a peer to an app on this node.
///
/// The peer sends a length byte and the app's name. This handler connects to the app and responds with one
/// ``PeerTunnelStatus`` byte. After that, bytes are relayed unchanged in both directions.
final class PeerTunnelServerHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Returns the port of a local app; nil if there is no app with that name.
    typealias PortLookup = @Sendable (String) -> UInt16?

    private let appPort: PortLookup
    /// Connects to apps in linked homes; nil if this node can't.
    var homeConnector: HomeTunnelTarget.Connector?
    /// Connects to the web server; nil if this node has none.
    var siteAcceptor: SiteTunnel.Acceptor?
    private let tunnels: PeerTunnelCounter
    private var input = ByteBuffer()
    private var isConnecting = false
    private let connectTimeout: TimeAmount

    init(
        _ appPort: @escaping PortLookup, countedIn tunnels: PeerTunnelCounter, connectTimeout: TimeAmount = .seconds(1)
    ) {
        (self.appPort, self.tunnels, self.connectTimeout) = (appPort, tunnels, connectTimeout)
    }

    func handlerAdded(context: ChannelHandlerContext) { if context.channel.isActive { context.read() } }

    func channelActive(context: ChannelHandlerContext) {
        context.read()
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        input.writeBuffer(&bytes)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        guard !isConnecting else { return }
        guard let length = input.getInteger(at: input.readerIndex, as: UInt8.self),
            let name = input.getString(at: input.readerIndex + 1, length: Int(length))
        else { return context.read() }
        input.moveReaderIndex(forwardBy: Int(length) + 1)
        let eventLoop = context.eventLoop
        guard let connected = connect(to: name, on: eventLoop) else { return refuse(.unknownApp, context) }
        isConnecting = true
        tunnels.add(context.channel, to: name)
        let context = NIOLoopBound(context, eventLoop: eventLoop)
        connected.assumeIsolated().whenComplete { result in
            switch result {
            case .success(let app): self.startRelaying(app, context.value)
            case .failure(let error): self.refuse(PeerTunnelStatus(error), context.value)
            }
        }
    }

    /// Connects to the app that a peer has named; nil if there is no such app.
    private func connect(to name: String, on eventLoop: any EventLoop) -> EventLoopFuture<any Channel>? {
        if name == SiteTunnel.name { return siteAcceptor.map { SiteTunnel.connect(to: $0, on: eventLoop) } }
        if let port = appPort(name) { return LocalConnection.open(to: port, within: connectTimeout, on: eventLoop) }
        return HomeTunnelTarget(name: name).flatMap { homeConnector?($0, eventLoop) }
    }

    /// Sends an error status and closes the connection.
    private func refuse(_ status: PeerTunnelStatus, _ context: ChannelHandlerContext) {
        let sent = context.eventLoop.makePromise(of: Void.self)
        let channel = context.channel
        sent.futureResult.whenComplete { _ in channel.close(promise: nil) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(integer: status.rawValue)), promise: sent)
    }

    /// Confirms the tunnel, and replaces this handler with a pair of `GlueHandler`s.
    private func startRelaying(_ app: any Channel, _ context: ChannelHandlerContext) {
        let (peerSide, appSide) = GlueHandler.pair(isEncrypted: (true, false), quickAck: true)
        do {
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(integer: PeerTunnelStatus.open.rawValue)), promise: nil)
            let pipeline = context.pipeline.syncOperations
            try app.pipeline.syncOperations.addHandler(appSide)
            try pipeline.addHandler(peerSide, position: .after(self))
            if input.readableBytes > 0 { context.fireChannelRead(NIOAny(input)) }
            input = ByteBuffer()
            pipeline.removeHandler(self, promise: nil)
        } catch {
            app.close(promise: nil)
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

/// The one-byte response to a tunnel request.
enum PeerTunnelStatus: UInt8 {
    case open = 0
    /// There is no such app here.
    case unknownApp = 1
    /// The app is not listening.
    case refused = 2
    /// Connecting to the app timed out.
    case timedOut = 3

    init(_ error: any Error) {
        switch error {
        case ChannelError.connectTimeout, PeerTunnelError.timedOut: self = .timedOut
        case PeerTunnelError.unreachable: self = .unknownApp
        default: self = .refused
        }
    }
}
