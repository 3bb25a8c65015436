internal import Balancing
internal import Exchange
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import NIOTLS
internal import Synchronization
internal import Wire

/// Opens TCP or TLS connections to web servers outside the cluster.
enum ExternalConnector {
    /// The client TLS context, cached because loading the system's trust store is slow.
    private static let cachedTLSContext = Mutex<NIOSSLContext?>(nil)

    private static func tlsContext() throws -> NIOSSLContext {
        try cachedTLSContext.withLock { cached in
            if let cached { return cached }
            var configuration = TLSConfiguration.makeClientConfiguration()
            configuration.minimumTLSVersion = .tlsv12
            configuration.applicationProtocols = ["http/1.1"]
            let context = try NIOSSLContext(configuration: configuration)
            cached = context
            return context
        }
    }

    static func open(
        to host: ExternalHost, within timeout: TimeAmount, on eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        let promise = eventLoop.makePromise(of: (any Channel).self)
        ClientBootstrap(group: eventLoop)
            .resolver(ExternalHostResolver(host, on: eventLoop))
            .withBackpressure(within: timeout)
            .connect(host: host.origin.host, port: Int(host.origin.port))
            .assumeIsolated()
            .whenComplete { result in
                switch result {
                case .success(let channel) where host.isSecure:
                    // Loading the trust store blocks, so it must not run on the event loop.
                    ExternalHostResolver.threadPool.runIfActive(eventLoop: eventLoop) { try tlsContext() }
                        .assumeIsolated()
                        .whenComplete { startTLS(channel, host.origin.host, using: $0, within: timeout, promise) }
                case .success(let channel): promise.succeed(channel)
                case .failure(let error as NIOConnectionError) where error.connectionErrors.isEmpty:
                    promise.fail(UpstreamProblem.unknownHost)
                case .failure(let error): promise.fail(UpstreamProblem(external: error))
                }
            }
        return promise.futureResult
    }

    /// Starts the TLS handshake, and completes `promise` when it finishes.
    private static func startTLS(
        _ channel: any Channel, _ hostname: String, using contextResult: Result<NIOSSLContext, any Error>,
        within timeout: TimeAmount,
        _ promise: EventLoopPromise<any Channel>
    ) {
        do {
            let tlsHandler = try NIOSSLClientHandler(
                context: contextResult.get(), serverHostname: IPAddress(hostname) == nil ? hostname : nil)
            try channel.pipeline.syncOperations.addHandlers(tlsHandler, TLSHandshakeHandler(within: timeout, promise))
        } catch {
            channel.close(promise: nil)
            promise.fail(UpstreamProblem.connectionBroken)
        }
    }
}

/// Completes a promise when the TLS handshake succeeds, fails or times out.
private final class TLSHandshakeHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let handshakeTimeout: TimeAmount
    private var promise: EventLoopPromise<any Channel>?
    private var timeoutTask: Scheduled<Void>?

    init(within handshakeTimeout: TimeAmount, _ promise: EventLoopPromise<any Channel>) {
        (self.handshakeTimeout, self.promise) = (handshakeTimeout, promise)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let channel = context.channel
        timeoutTask = context.eventLoop.assumeIsolated().scheduleTask(in: handshakeTimeout) {
            self.complete(.failure(UpstreamProblem.timedOut), channel)
        }
        context.read()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted? = event as? TLSUserEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        let channel = context.channel
        context.pipeline.syncOperations.removeHandler(self, promise: nil)
        complete(.success(channel), channel)
    }

    func channelReadComplete(context: ChannelHandlerContext) { if promise != nil { context.read() } }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        let isTLSError = error is NIOSSLError || error is BoringSSLError || error is NIOSSLExtraError
        complete(
            .failure(isTLSError ? UpstreamProblem.untrustedCertificate : UpstreamProblem(external: error)),
            context.channel)
    }

    func channelInactive(context: ChannelHandlerContext) {
        complete(.failure(UpstreamProblem.connectionBroken), context.channel)
        context.fireChannelInactive()
    }

    private func complete(_ result: Result<any Channel, any Error>, _ channel: any Channel) {
        timeoutTask?.cancel()
        guard let promise else { return }
        self.promise = nil
        if case .failure = result { channel.close(promise: nil) }
        promise.completeWith(result)
    }
}

extension UpstreamProblem {
    /// Classifies an error from connecting to an external server.
    fileprivate init(external error: any Error) {
        let errors = (error as? NIOConnectionError)?.connectionErrors.map(\.error) ?? [error]
        let didTimeOut = errors.contains { if case .connectTimeout? = $0 as? ChannelError { true } else { false } }
        self = didTimeOut ? .timedOut : .connectionRefused
    }
}
