internal import Balancing
internal import Exchange
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import NIOTLS
internal import Synchronization
internal import Wire

/// Connections to web servers outside the cluster.
enum OutsideConnection {
    /// What the system trusts. To read it takes a while, so it is kept.
    private static let security = Mutex<NIOSSLContext?>(nil)

    private static func context() throws -> NIOSSLContext {
        try security.withLock { known in
            if let known { return known }
            var configuration = TLSConfiguration.makeClientConfiguration()
            configuration.minimumTLSVersion = .tlsv12
            configuration.applicationProtocols = ["http/1.1"]
            let context = try NIOSSLContext(configuration: configuration)
            known = context
            return context
        }
    }

    static func open(
        to host: OutsideHost, within limit: TimeAmount, on eventLoop: any EventLoop
    ) -> EventLoopFuture<any Channel> {
        let opened = eventLoop.makePromise(of: (any Channel).self)
        ClientBootstrap(group: eventLoop)
            .resolver(OutsideResolver(host, on: eventLoop))
            .paced(within: limit)
            .connect(host: host.origin.host, port: Int(host.origin.port))
            .assumeIsolated()
            .whenComplete { result in
                switch result {
                case .success(let channel) where host.isSecure:
                    // Not here: other visitors wait for this thread.
                    OutsideResolver.threads.runIfActive(eventLoop: eventLoop) { try context() }.assumeIsolated()
                        .whenComplete { greet(channel, host.origin.host, by: $0, within: limit, opened) }
                case .success(let channel): opened.succeed(channel)
                case .failure(let error as NIOConnectionError) where error.connectionErrors.isEmpty:
                    opened.fail(CopyProblem.unknownHost)
                case .failure(let error): opened.fail(CopyProblem(outside: error))
                }
            }
        return opened.futureResult
    }

    /// Makes a connection secure. `opened` is told when both sides have agreed on keys.
    private static func greet(
        _ channel: any Channel, _ name: String, by security: Result<NIOSSLContext, any Error>, within limit: TimeAmount,
        _ opened: EventLoopPromise<any Channel>
    ) {
        do {
            let secure = try NIOSSLClientHandler(
                context: security.get(), serverHostname: IPAddress(name) == nil ? name : nil)
            try channel.pipeline.syncOperations.addHandlers(secure, Greeting(within: limit, opened))
        } catch {
            channel.close(promise: nil)
            opened.fail(CopyProblem.broken)
        }
    }
}

/// Waits until both sides have agreed on keys.
private final class Greeting: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let limit: TimeAmount
    private var opened: EventLoopPromise<any Channel>?
    private var timeout: Scheduled<Void>?

    init(within limit: TimeAmount, _ opened: EventLoopPromise<any Channel>) {
        (self.limit, self.opened) = (limit, opened)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let channel = context.channel
        timeout = context.eventLoop.assumeIsolated().scheduleTask(in: limit) {
            self.end(.failure(CopyProblem.silent), channel)
        }
        context.read()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted? = event as? TLSUserEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        let channel = context.channel
        context.pipeline.syncOperations.removeHandler(self, promise: nil)
        end(.success(channel), channel)
    }

    func channelReadComplete(context: ChannelHandlerContext) { if opened != nil { context.read() } }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        let isSecurity = error is NIOSSLError || error is BoringSSLError || error is NIOSSLExtraError
        end(.failure(isSecurity ? CopyProblem.untrusted : CopyProblem(outside: error)), context.channel)
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(.failure(CopyProblem.broken), context.channel)
        context.fireChannelInactive()
    }

    private func end(_ result: Result<any Channel, any Error>, _ channel: any Channel) {
        timeout?.cancel()
        guard let opened else { return }
        self.opened = nil
        if case .failure = result { channel.close(promise: nil) }
        opened.completeWith(result)
    }
}

extension CopyProblem {
    /// Why a web server outside could not be reached.
    fileprivate init(outside error: any Error) {
        let errors = (error as? NIOConnectionError)?.connectionErrors.map(\.error) ?? [error]
        let isSilent = errors.contains { if case .connectTimeout? = $0 as? ChannelError { true } else { false } }
        self = isSilent ? .silent : .refused
    }
}
