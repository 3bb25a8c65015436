internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import NIOTLS

/// Leads another node's connection to an app on this one.
///
/// The other side begins with the app's name, which has its length in the byte before it. When the app has been reached, one byte says so
/// (``TunnelWord``); from then on, all bytes are the app's and the other side's.
final class TunnelDoor: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The port of an app on this node; nil if there is none with that name.
    typealias Ports = @Sendable (String) -> UInt16?

    private let ports: Ports
    private let open: OpenTunnels
    private var input = ByteBuffer()
    private var isConnecting = false
    private let patience: TimeAmount

    init(_ ports: @escaping Ports, among open: OpenTunnels, patience: TimeAmount = .seconds(1)) {
        (self.ports, self.open, self.patience) = (ports, open, patience)
    }

    func handlerAdded(context: ChannelHandlerContext) { if context.channel.isActive { context.read() } }

    func channelActive(context: ChannelHandlerContext) {
        context.read()
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        input.writeBuffer(&bytes)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        guard !isConnecting else { return }
        guard let length = input.getInteger(at: input.readerIndex, as: UInt8.self),
            let name = input.getString(at: input.readerIndex + 1, length: Int(length))
        else { return context.read() }
        input.moveReaderIndex(forwardBy: Int(length) + 1)
        guard let port = ports(name) else { return refuse(.unknown, context) }
        isConnecting = true
        open.add(context.channel, to: name)
        let eventLoop = context.eventLoop
        let context = NIOLoopBound(context, eventLoop: eventLoop)
        LocalConnection.open(to: port, within: patience, on: eventLoop).assumeIsolated().whenComplete { result in
            switch result {
            case .success(let app): self.join(app, context.value)
            case .failure(let error): self.refuse(TunnelWord(error), context.value)
            }
        }
    }

    private func refuse(_ word: TunnelWord, _ context: ChannelHandlerContext) {
        let sent = context.eventLoop.makePromise(of: Void.self)
        let channel = context.channel
        sent.futureResult.whenComplete { _ in channel.close(promise: nil) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(integer: word.rawValue)), promise: sent)
    }

    private func join(_ app: any Channel, _ context: ChannelHandlerContext) {
        let (here, there) = Splice.pair(isEncrypted: (true, false))
        do {
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(integer: TunnelWord.open.rawValue)), promise: nil)
            let pipeline = context.pipeline.syncOperations
            try app.pipeline.syncOperations.addHandler(there)
            try pipeline.addHandler(here, position: .after(self))
            if input.readableBytes > 0 { context.fireChannelRead(NIOAny(input)) }
            input = ByteBuffer()
            pipeline.removeHandler(self, promise: nil)
        } catch {
            app.close(promise: nil)
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

/// What a node says to one that wants to get to an app.
enum TunnelWord: UInt8 {
    case open = 0
    /// There is no such app here.
    case unknown = 1
    /// It doesn't listen.
    case refused = 2
    /// It doesn't answer.
    case silent = 3

    init(_ error: any Error) {
        if case .connectTimeout? = error as? ChannelError { self = .silent } else { self = .refused }
    }
}
