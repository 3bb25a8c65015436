internal import NIOCore
internal import NIOSSL
internal import NIOTLS

/// Learns, when both sides have agreed on keys, whether a connection is to lead to an app. Any other goes on as it is.
final class TunnelNegotiationHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// Gives the handler for a connection to an app; nil if there are too many.
    private let makeTunnelHandler: () -> TunnelServerHandler?

    init(_ makeTunnelHandler: @escaping () -> TunnelServerHandler?) { self.makeTunnelHandler = makeTunnelHandler }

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
