internal import NIOCore
internal import NIOWebSocket

/// Turns a WebSocket into a byte stream. The boundaries of its messages mean nothing.
final class WebSocketStreamHandler: ChannelDuplexHandler {
    typealias InboundIn = WebSocketFrame
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = WebSocketFrame

    private let isClient: Bool

    init(isClient: Bool) { self.isClient = isClient }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        switch frame.opcode {
        case .binary, .continuation: context.fireChannelRead(wrapInboundOut(frame.unmaskedData))
        // Some proxies send pings. A peer that doesn't read gets no pongs, which would pile up.
        case .ping where context.channel.isWritable:
            context.writeAndFlush(makeFrame(.pong, frame.unmaskedData), promise: nil)
        case .ping, .pong: break
        default: context.close(promise: nil)
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        context.write(makeFrame(.binary, unwrapOutboundIn(data)), promise: promise)
    }

    private func makeFrame(_ opcode: WebSocketOpcode, _ data: ByteBuffer) -> NIOAny {
        wrapOutboundOut(WebSocketFrame(fin: true, opcode: opcode, maskKey: isClient ? .random() : nil, data: data))
    }
}
