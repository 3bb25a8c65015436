internal import NIOCore
internal import NIOSSL
internal import NIOTLS

/// Learns, when both sides have agreed on keys, whether a connection is to lead to an app. Any other goes on as it is.
final class TunnelFork: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// Gives the handler for a connection to an app; nil if there are too many.
    private let tunnel: () -> TunnelDoor?

    init(_ tunnel: @escaping () -> TunnelDoor?) { self.tunnel = tunnel }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted(let agreed)? = event as? TLSUserEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        let pipeline = context.pipeline.syncOperations
        if agreed == StreamSecurity.appProtocol {
            guard let door = tunnel(), let inlet = try? pipeline.handler(type: Inlet.self),
                (try? pipeline.addHandler(door, position: .after(inlet))) != nil
            else { return context.close(promise: nil) }
            pipeline.removeHandler(inlet, promise: nil)
        }
        pipeline.removeHandler(self, promise: nil)
    }
}
