internal import Exchange
internal import Glibc
public import HomeRecords
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import NIOWebSocket
public import Wire

/// Why an attempt to open a link has failed.
public enum DialFailure: Error, Hashable, Sendable {
    /// The name has no address.
    case unresolved
    /// Nothing listens on the port.
    case refused
    /// There is no route, or no answer.
    case unreachable
    /// The other side closed the connection, or doesn't speak the protocol.
    case broken
    /// A web server answered with this status instead of an upgrade.
    case httpStatus(UInt)
    /// A home answered, but not the wanted one. It may be this home.
    case otherHome(HomeID)
    /// The home doesn't accept the key.
    case keyRefused
}

/// Opens links.
public struct LinkDialer: Sendable {
    private let credential: LinkCredential
    private let key: [UInt8]
    private let isWanted: @Sendable (HomeID) -> Bool

    private static let connectTimeout = TimeAmount.seconds(4)
    private static let httpHandlerName = "upgrade-request"

    /// Creates a dialer. It only starts the inner handshake with a home for which `isWanted` returns true.
    public init(_ credential: LinkCredential, key: [UInt8], isWanted: @escaping @Sendable (HomeID) -> Bool) {
        (self.credential, self.key, self.isWanted) = (credential, key, isWanted)
    }

    /// Makes one attempt at `ip`, which is one of the IP addresses of `address`. Cancelling the task ends it.
    public func connect(to address: HomeAddress, at ip: IPAddress) async throws(DialFailure) -> LinkConnection {
        guard let target = try? NIOCore.SocketAddress(ipAddress: "\(ip)", port: Int(address.port)) else {
            throw .unreachable
        }
        let loop = LinkEndpoint.eventLoops.next()
        // The first result counts.
        let result = loop.makePromise(of: LinkConnection.self)
        ClientBootstrap(group: loop).connectTimeout(Self.connectTimeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                loop.makeCompletedFuture { try configure(channel, for: address, result) }
            }
            .connect(to: target)
            .whenFailure { error in
                result.fail((error as? IOError)?.errnoCode == ECONNREFUSED ? DialFailure.refused : .unreachable)
            }
        do {
            return try await withTaskCancellationHandler {
                try await result.futureResult.get()
            } onCancel: {
                result.fail(DialFailure.broken)
            }
        } catch {
            throw error as? DialFailure ?? .broken
        }
    }

    private func configure(_ channel: any Channel, for address: HomeAddress, _ result: EventLoopPromise<LinkConnection>)
        throws
    {
        let timeout = channel.eventLoop.scheduleTask(in: Self.connectTimeout + LinkEndpoint.handshakeTimeout) {
            result.fail(DialFailure.unreachable)
        }
        result.futureResult.whenComplete { outcome in
            timeout.cancel()
            // Later, because the failure may be reported from inside the pipeline.
            if case .failure = outcome { channel.eventLoop.execute { channel.close(promise: nil) } }
        }
        let pipeline = channel.pipeline.syncOperations
        if address.usesTLS {
            let name = address.ip == nil ? address.host : nil
            try pipeline.addHandler(NIOSSLClientHandler(context: Self.outerTLS.get(), serverHostname: name))
        }
        let upgrader = NIOWebSocketClientUpgrader(maxFrameSize: LinkEndpoint.maxWebSocketFrameSize) { channel, _ in
            channel.pipeline.removeHandler(name: Self.httpHandlerName).flatMapThrowing {
                let greeting = GreetingHandler(result) { try startHandshake(channel, with: $0, result) }
                try channel.pipeline.syncOperations.addHandlers(WebSocketStreamHandler(isClient: true), greeting)
            }
        }
        try pipeline.addHTTPClientHandlers(
            leftOverBytesStrategy: .forwardBytes,
            withClientUpgrade: (upgraders: [upgrader], completionHandler: { _ in }))
        try pipeline.addHandler(UpgradeRequestHandler(host: address.authority, result), name: Self.httpHandlerName)
    }

    private func startHandshake(_ channel: any Channel, with home: HomeID, _ result: EventLoopPromise<LinkConnection>)
        throws
    {
        guard isWanted(home) else { throw DialFailure.otherHome(home) }
        let link = LinkHandler { outcome in
            switch outcome {
            case .success(let handler):
                result.succeed(
                    LinkConnection(handler, on: channel.eventLoop, credential: credential, sourceAddress: nil))
            // Without an alert from the peer, the connection has merely ended.
            case .failure(NIOSSLError.handshakeFailed(.sslError(let errors))) where errors != [.eofDuringHandshake]:
                result.fail(DialFailure.keyRefused)
            case .failure: result.fail(DialFailure.broken)
            }
        }
        let tls = try PeerTLS.makeClientHandler(identity: credential.identity, key: key)
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandler(link)
        try pipeline.addHandler(tls, position: .before(link))
    }

    /// The outer TLS only gets the link through the HTTPS port. Its certificate isn't checked: the inner TLS has all trust.
    private static let outerTLS = Result {
        var configuration = TLSConfiguration.makeClientConfiguration()
        (configuration.certificateVerification, configuration.trustRoots) = (.none, .certificates([]))
        (configuration.applicationProtocols, configuration.shutdownTimeout) = (["http/1.1"], .milliseconds(200))
        return try NIOSSLContext(configuration: configuration)
    }
}

/// Sends the upgrade request, and reports any response other than the upgrade.
private final class UpgradeRequestHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    private let host: String
    private let result: EventLoopPromise<LinkConnection>

    init(host: String, _ result: EventLoopPromise<LinkConnection>) { (self.host, self.result) = (host, result) }

    func channelActive(context: ChannelHandlerContext) {
        let headers: HTTPHeaders = ["Host": host, "User-Agent": "bramble-link"]
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: LinkEndpoint.path, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if case .head(let head) = unwrapInboundIn(data) { result.fail(DialFailure.httpStatus(head.status.code)) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { result.fail(DialFailure.broken) }

    func channelInactive(context: ChannelHandlerContext) { result.fail(DialFailure.broken) }
}

/// Reads the `Greeting`, and passes all later events on.
private final class GreetingHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let result: EventLoopPromise<LinkConnection>
    private var onGreeting: ((HomeID) throws -> Void)?
    private var input = ByteBuffer()

    init(_ result: EventLoopPromise<LinkConnection>, onGreeting: @escaping (HomeID) throws -> Void) {
        (self.result, self.onGreeting) = (result, onGreeting)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let onGreeting else { return context.fireChannelRead(data) }
        input.writeImmutableBuffer(unwrapInboundIn(data))
        guard input.readableBytes >= Greeting.size else { return }
        self.onGreeting = nil
        guard let home = Greeting.decode(input) else { return result.fail(DialFailure.broken) }
        do { try onGreeting(home) } catch { result.fail(error) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        context.fireChannelInactive()
        result.fail(DialFailure.broken)
    }

    func handlerRemoved(context: ChannelHandlerContext) { onGreeting = nil }
}
