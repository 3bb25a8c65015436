internal import Glibc
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
package import Outside
internal import SharedLoop
package import Wire

/// One GET over a new connection, which returns the response head and the names in the server's certificate.
///
/// It accepts any certificate, and creates no connection pool, so it is cheap enough to repeat on an idle node.
package struct VisitRequest: Hashable, Sendable {
    /// The result of a request.
    package enum Outcome: Hashable, Sendable {
        /// A web server answered. `certificateNames` is empty without TLS, and if the certificate has expired.
        case answered(VisitorProbe.Answer, release: String? = nil, certificateNames: [String] = [])
        /// The connection was refused.
        case refused
        /// There was no connection in time, or no route.
        case unreachable
        /// The connection ended without a valid response.
        case broken
        /// There was a connection, but no response in time.
        case timedOut

        /// Whether there was no connection.
        package var isClosed: Bool { self == .refused || self == .unreachable }
    }

    /// The address to connect to.
    package var address: Wire.SocketAddress
    /// The name for `Host` and SNI; nil to use the address.
    var host: HostName?
    /// The percent-encoded path.
    var path: String
    /// Whether to use TLS.
    var isSecure: Bool

    /// It allows for two retransmissions of the SYN.
    private static let connectTimeout = TimeAmount.milliseconds(3300)
    private static let tlsContext: NIOSSLContext? = {
        var tls = TLSConfiguration.makeClientConfiguration()
        // Without verification, the callback that gets the certificate wouldn't run.
        (tls.certificateVerification, tls.trustRoots) = (.noHostnameVerification, .certificates([]))
        return try? NIOSSLContext(configuration: tls)
    }()

    /// Creates a request.
    package init(address: Wire.SocketAddress, host: HostName?, path: String, isSecure: Bool) {
        (self.address, self.host, self.path, self.isSecure) = (address, host, path, isSecure)
    }

    /// The URL that a visitor would open.
    package var url: String { "\(isSecure ? "https" : "http")://\(authority)\(path)" }

    private var authority: String {
        let name = host?.description ?? (address.ip.isIPv4 ? "\(address.ip)" : "[\(address.ip)]")
        return address.port == (isSecure ? 443 : 80) ? name : "\(name):\(address.port)"
    }

    /// Whether a host accepts or refuses a TCP connection. No data is sent.
    static func isReachable(_ address: Wire.SocketAddress) async -> Bool {
        await connect(to: address) != .unreachable
    }

    /// Opens a TCP connection and closes it again. The outcome is `broken` if that works.
    static func connect(to address: Wire.SocketAddress) async -> Outcome {
        await connect(to: address) { channel, report in
            report(.broken)
            channel.close(promise: nil)
        }
    }

    /// Sends the request. Follows no redirect. `timeout` starts when the connection is open.
    package func send(key: ClusterKey, timeout: Duration) async -> Outcome {
        let headers: HTTPHeaders = [
            "Host": authority, "User-Agent": "bramble-check", "Accept": "*/*", "Range": "bytes=0-4095",
            "Connection": "close", "X-Bramble-Check": key.checkToken(for: path),
        ]
        return await Self.connect(to: address) { channel, report in
            let timer = channel.eventLoop.scheduleTask(in: TimeAmount(timeout)) {
                report(.timedOut)
                channel.close(promise: nil)
            }
            channel.closeFuture.whenComplete { _ in
                timer.cancel()
                report(.broken)
            }
            guard (try? addHandlers(to: channel, ResponseReader(report))) != nil else {
                return channel.close(promise: nil)
            }
            let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path, headers: headers)
            channel.write(HTTPClientRequestPart.head(head), promise: nil)
            channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
        }
    }

    private func addHandlers(to channel: any Channel, _ reader: ResponseReader) throws {
        let pipeline = channel.pipeline.syncOperations
        if isSecure {
            guard let context = Self.tlsContext else { throw ChannelError.operationUnsupported }
            let tls = try NIOSSLClientHandler(
                context: context, serverHostname: host?.description,
                customVerificationCallback: { chain, promise in
                    let valid = chain.prefix(1).first { $0.notValidAfter >= time(nil) }
                    let names = valid?._subjectAlternativeNames().filter { $0.nameType == .dnsName } ?? []
                    reader.certificateNames = names.map { String(decoding: $0.contents, as: UTF8.self) }
                    promise.succeed(.certificateVerified)
                })
            try pipeline.addHandler(tls)
        }
        try pipeline.addHTTPClientHandlers()
        try pipeline.addHandler(reader)
    }

    /// Returns the first outcome that is reported. A cancelled caller doesn't wait for it.
    private static func connect(
        to address: Wire.SocketAddress,
        then body: @escaping @Sendable (any Channel, _ report: @escaping @Sendable (Outcome) -> Void) -> Void
    ) async -> Outcome {
        guard let target = try? NIOCore.SocketAddress(ipAddress: "\(address.ip)", port: Int(address.port)) else {
            return .unreachable
        }
        let (outcomes, continuation) = AsyncStream.makeStream(of: Outcome.self)
        ClientBootstrap(group: SharedLoop.group).connectTimeout(connectTimeout).connect(to: target)
            .whenComplete { result in
                switch result {
                // The future completes before `channelActive`, which would start a second TLS handshake.
                case .success(let channel): channel.eventLoop.execute { body(channel) { continuation.yield($0) } }
                case .failure(let error):
                    continuation.yield((error as? IOError)?.errnoCode == ECONNREFUSED ? .refused : .unreachable)
                }
            }
        for await outcome in outcomes { return outcome }
        return .unreachable
    }
}

/// Reports the response head, and discards a limited body, so that an app that ignores `Range` sees no broken pipe.
private final class ResponseReader: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    var certificateNames: [String] = []
    private var outcome: VisitRequest.Outcome?
    private var remainingBytes = 256 << 10
    private let report: (VisitRequest.Outcome) -> Void

    init(_ report: @escaping (VisitRequest.Outcome) -> Void) { self.report = report }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            func field(_ name: String) -> String? { head.headers.first(name: name).map { RemoteText.sanitized($0) } }
            let answer = VisitorProbe.Answer(
                status: Int(head.status.code), node: field("x-served-by"), home: field("x-served-from"))
            outcome = .answered(answer, release: field("x-release"), certificateNames: certificateNames)
            // A site's range must arrive too, because it needs full-sized packets. An app's body may be a stream.
            if head.status != .partialContent || field("x-release") == nil { outcome.map(report) }
        case .body(let bytes):
            remainingBytes -= bytes.readableBytes
            if remainingBytes < 0 { context.close(promise: nil) }
        case .end:
            outcome.map(report)
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
