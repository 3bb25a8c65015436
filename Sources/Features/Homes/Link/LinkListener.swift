internal import Exchange
public import HomeRecords
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import NIOWebSocket
internal import Synchronization
internal import Wire

/// Accepts links on a loopback port, to which the web servers of all nodes relay `/.bramble/link`.
public final class LinkListener: Sendable {
    /// The port at 127.0.0.1.
    public let port: UInt16
    /// The connections that have proved a key. The receiver must close them.
    public let connections: AsyncStream<LinkConnection>

    private let channel: any Channel
    private let accepted: AsyncStream<LinkConnection>.Continuation

    /// Starts to listen as the home `id`. `key` returns the key of a credential; nil to refuse it.
    public init(as id: HomeID, key: @escaping @Sendable (LinkCredential) -> [UInt8]?) async throws {
        (connections, accepted) = AsyncStream.makeStream()
        let acceptor = Acceptor(id: id, key: key, accepted: accepted)
        channel = try await ServerBootstrap(group: LinkEndpoint.eventLoops)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try acceptor.add(channel) } }
            .bind(host: "127.0.0.1", port: 0).get()
        port = UInt16(clamping: channel.localAddress?.port ?? 0)
    }

    /// Stops listening, and ends ``connections`` after those that are already accepted.
    public func close() {
        accepted.finish()
        channel.close(promise: nil)
    }
}

/// Takes a new connection through the WebSocket upgrade and the inner TLS handshake.
private struct Acceptor: Sendable {
    let id: HomeID
    let key: @Sendable (LinkCredential) -> [UInt8]?
    let accepted: AsyncStream<LinkConnection>.Continuation
    let pending = PendingConnections()

    private static let httpHandlerName = "upgrade-required"

    func add(_ channel: any Channel) throws {
        pending.add(channel)
        let upgrader = NIOWebSocketServerUpgrader(
            maxFrameSize: LinkEndpoint.maxWebSocketFrameSize,
            shouldUpgrade: { channel, _ in channel.eventLoop.makeSucceededFuture(HTTPHeaders()) },
            upgradePipelineHandler: { channel, request in
                channel.pipeline.removeHandler(name: Self.httpHandlerName).flatMapThrowing {
                    try startHandshake(
                        channel, from: request.headers.first(name: "X-Real-IP").flatMap { IPAddress($0) })
                }
            })
        let pipeline = channel.pipeline.syncOperations
        try pipeline.configureHTTPServerPipeline(
            withServerUpgrade: (upgraders: [upgrader], completionHandler: { _ in }))
        try pipeline.addHandler(UpgradeRequiredHandler(), name: Self.httpHandlerName)
    }

    private func startHandshake(_ channel: any Channel, from source: IPAddress?) throws {
        pending.setSource(source, of: channel)
        let claim = Claim()
        let tls = try PeerTLS.makeServerHandler { identity in
            let credential = LinkCredential(identity)
            claim.credential.withLock { $0 = credential }
            return credential.flatMap(key)
        }
        let link = LinkHandler { result in
            guard case .success(let handler) = result, let credential = claim.credential.withLock({ $0 }) else {
                return
            }
            pending.remove(channel)
            let connection = LinkConnection(
                handler, on: channel.eventLoop, credential: credential, sourceAddress: source?.unmapped)
            if case .terminated = accepted.yield(connection) { connection.close() }
        }
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandler(WebSocketStreamHandler(isClient: false))
        channel.writeAndFlush(Greeting.encode(id), promise: nil)
        try pipeline.addHandlers(tls, link)
    }

    /// The credential that the client has named. It is proved once the handshake has completed.
    private final class Claim: Sendable {
        let credential = Mutex<LinkCredential?>(nil)
    }
}

/// Answers a request that isn't a WebSocket upgrade.
private final class UpgradeRequiredHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head = unwrapInboundIn(data) else { return }
        let text = "Other homes connect here with a WebSocket. A proxy in between must pass WebSockets on.\n"
        let headers: HTTPHeaders = [
            "Content-Type": "text/plain; charset=utf-8", "Content-Length": "\(text.utf8.count)",
            "Cache-Control": "no-store", "Connection": "close",
        ]
        let head = HTTPResponseHead(version: .http1_1, status: .upgradeRequired, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
        let channel = context.channel
        context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in channel.close(promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A malformed upgrade is reported here first, and then arrives as a plain request.
        if !(error is NIOWebSocketUpgradeError) { context.close(promise: nil) }
    }
}
