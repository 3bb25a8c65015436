internal import HTTPCore
internal import HTTPTypes
internal import HummingbirdCore
internal import Logging
internal import NIOCore
internal import NIOSSL
internal import Synchronization
internal import WebServer

/// A connection from a trusted network, which Hummingbird serves.
final class Connection: Sendable {
    let client: ClientInfo
    private let channel: any Channel
    private let closing = Atomic(false)
    /// One request from a proxy marks the whole connection, as in the web server.
    private let isFromProxy = Atomic(false)

    /// How long a client may take to send a request's head, and may pause in its body or between requests.
    private static let idleTimeout = TimeAmount.seconds(30)
    /// How long the client of an unread request body gets to read its response.
    private static let lingerTimeout = TimeAmount.seconds(2)
    private static let maxHeadSize = 16 << 10

    init(_ channel: any Channel, client: ClientInfo) { (self.channel, self.client) = (channel, client) }

    /// Ends a stream, and closes the connection once no request is in progress.
    func closeGracefully() {
        closing.store(true, ordering: .relaxed)
        channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
    }

    /// Closes the socket, without waiting for TLS's close_notify.
    func abort() { channel.triggerUserOutboundEvent(ConnectionGate.Abort(), promise: nil) }

    /// Makes the connection serve only one request. Call it before `serve`.
    func limitToOneRequest() { closing.store(true, ordering: .relaxed) }

    /// Serves requests until the connection closes.
    func serve(_ router: Router, certificates: ServerCertificateStore, logger: Logger) async {
        let limits = HTTP1Channel.Configuration.DecoderConfiguration(
            maxHeaderFieldSize: Self.maxHeadSize, maxHeaderListSize: Self.maxHeadSize, maxHeaderFieldCount: 100)
        let http = HTTP1Channel(
            responder: { request, writer, _ in try await self.respond(to: request, with: router, writer) },
            configuration: .init(idleTimeout: Self.idleTimeout, httpDecoderConfiguration: limits))
        let (channel, client) = (channel, client)
        let setup = channel.eventLoop.submit {
            guard channel.isActive else { throw ChannelError.eof }
            guard client.isSecure else { return }
            guard let tls = certificates.sslContext(for: client.localAddress, offersHTTP2: false) else {
                throw ChannelError.eof
            }
            try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: tls))
        }.flatMap {
            channel.isActive
                ? http.setup(channel: channel, logger: logger) : channel.eventLoop.makeFailedFuture(ChannelError.eof)
        }
        if let value = try? await setup.get() {
            try? await channel.setOption(.autoRead, value: true).get()
            await http.handle(value: value, logger: logger)
        }
        abort()
    }

    @concurrent
    private func respond(to request: Request, with router: Router, _ writer: consuming ResponseWriter) async throws {
        if request.head.hasProxyHeader { isFromProxy.store(true, ordering: .relaxed) }
        var client = client
        client.cameThroughProxy = isFromProxy.load(ordering: .relaxed)
        let reply = await router.respond(to: request, from: client) { self.closing.load(ordering: .relaxed) }
        var head = HTTPResponse(status: .init(code: reply.status))
        head.headerFields[.contentType] = reply.mediaType
        for (name, value) in reply.headers { if let name = HTTPField.Name(name) { head.headerFields[name] = value } }
        let hasBody = request.headers[.contentLength] ?? "0" != "0" || request.headers.contains(.transferEncoding)
        // Hummingbird would read the rest of the body, however long or slow it is.
        let abandonsBody = hasBody && !reply.hasReadRequest
        if abandonsBody || closing.load(ordering: .relaxed) { head.headerFields[.connection] = "close" }
        switch reply.body {
        case .bytes(let bytes):
            head.headerFields[.contentLength] = String(bytes.count)
            let body =
                request.method == .head || bytes.isEmpty ? ResponseBody() : .init(byteBuffer: ByteBuffer(bytes: bytes))
            try await writer.write(response: head, body: body)
        case .stream(let produce):
            // The writer is thread-safe, but its opaque type doesn't say so.
            nonisolated(unsafe) var output = try await writer.writeHead(head)
            try await produce { try await output.write(ByteBuffer(bytes: $0)) }
            try await output.finish(nil)
        }
        if abandonsBody {
            // Closing at once would reset the connection, and the client could lose the response.
            channel.eventLoop.scheduleTask(in: Self.lingerTimeout) { self.abort() }
        } else if closing.load(ordering: .relaxed) {
            closeGracefully()
        }
    }
}

/// The handler next to the socket. It reports when the connection is ready, and closes it on `Abort`.
final class ConnectionGate: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    struct Abort: Sendable {}

    private let onActive: () -> Void

    init(onActive: @escaping () -> Void) { self.onActive = onActive }

    func channelActive(context: ChannelHandlerContext) {
        context.fireChannelActive()
        onActive()
    }

    func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        guard event is Abort else { return context.triggerUserOutboundEvent(event, promise: promise) }
        context.close(promise: promise)
    }
}

/// Sends a fixed 403 to a client outside the trusted networks, so that no parser sees its bytes.
final class RefusalHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var hasResponded = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !hasResponded else { return }
        hasResponded = true
        let text = RequestGuard.foreignNetwork.message + "\n"
        let response =
            "HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n"
            + "Content-Length: \(text.utf8.count)\r\n\r\n\(text)"
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: response)), promise: nil)
    }
}
