internal import NIOCore
internal import NIOSSL
internal import NIOTLS

/// Switches the pipeline to a tunnel if the TLS handshake negotiated one through ALPN. Other connections stay
/// unchanged.
final class PeerTunnelNegotiationHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// Makes the handler for a tunnel; nil if the tunnel limit is reached.
    private let makeTunnelHandler: () -> PeerTunnelServerHandler?

    init(_ makeTunnelHandler: @escaping () -> PeerTunnelServerHandler?) { self.makeTunnelHandler = makeTunnelHandler }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted(let negotiated)? = event as? TLSUserEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        let pipeline = context.pipeline.syncOperations
        if negotiated == PeerTLS.tunnelProtocol {
            guard let handler = makeTunnelHandler(),
                let readBuffer = try? pipeline.handler(type: ReadBufferHandler.self),
                (try? pipeline.addHandler(handler, position: .after(readBuffer))) != nil
            else { return context.close(promise: nil) }
            pipeline.removeHandler(readBuffer, promise: nil)
        }
        pipeline.removeHandler(self, promise: nil)
    }
}
