internal import Homes
internal import NIOCore
internal import NIOTLS

/// The last handler of a link's pipeline, behind the inner TLS. It runs the `LinkMultiplexer` and the keepalives.
final class LinkHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// A side sends a keepalive when it has sent nothing for this long.
    private static let keepaliveInterval = TimeAmount.seconds(6)
    /// When bytes arrive, a keepalive is sent up to this much earlier. It then shares its packet with TCP's ACK.
    private static let keepaliveAdvance = TimeAmount.seconds(2)
    /// The link is dead when nothing has arrived for this long.
    private static let idleTimeout = TimeAmount.seconds(15)

    private var multiplexer = LinkMultiplexer()
    private var sends: [UInt64: EventLoopPromise<Void>] = [:]
    private var receives: [LinkChannel: (id: UInt64, promise: EventLoopPromise<[UInt8]>)] = [:]
    private var context: ChannelHandlerContext?
    /// Gets the result of the handshake, once.
    private var onHandshake: ((Result<LinkHandler, any Error>) -> Void)?
    private var failure: LinkError?
    private var isWriting = false
    private var (lastSent, lastReceived) = (NIODeadline.now(), NIODeadline.now())
    private var timer: Scheduled<Void>?

    init(onHandshake: @escaping (Result<LinkHandler, any Error>) -> Void) { self.onHandshake = onHandshake }

    func send(_ message: [UInt8], on channel: LinkChannel, id: UInt64, _ promise: EventLoopPromise<Void>) {
        if let failure { return promise.fail(failure) }
        sends[id] = promise
        multiplexer.enqueue(message, on: channel, id: id)
        writeFrames()
    }

    /// Messages that arrived before the link ended can still be read.
    func receive(on channel: LinkChannel, id: UInt64, _ promise: EventLoopPromise<[UInt8]>) {
        receives.updateValue((id, promise), forKey: channel)?.promise.fail(LinkError.cancelled)
        deliver(on: channel)
        if let failure { receives.removeValue(forKey: channel)?.promise.fail(failure) }
        writeFrames()
    }

    /// Ends a `send` or `receive` that is still waiting.
    func cancel(_ id: UInt64, on channel: LinkChannel) {
        if receives[channel]?.id == id { receives.removeValue(forKey: channel)?.promise.fail(LinkError.cancelled) }
        multiplexer.cancel(id, on: channel)
        sends.removeValue(forKey: id)?.fail(LinkError.cancelled)
        writeFrames()
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        fail(LinkError.closed)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event as? TLSUserEvent {
        case .handshakeCompleted?:
            guard let onHandshake else { return }
            (self.onHandshake, lastReceived) = (nil, .now())
            checkTimers()
            onHandshake(.success(self))
        case .shutdownCompleted?: fail(LinkError.closed)
        case nil: break
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard failure == nil else { return }
        lastReceived = .now()
        let bytes = unwrapInboundIn(data).withUnsafeReadableBytes { Array($0) }
        do { try multiplexer.receive(bytes) } catch { return fail(LinkError.malformed) }
        for channel in receives.keys { deliver(on: channel) }
        writeFrames()
        sendKeepalive(ifIdleFor: Self.keepaliveInterval - Self.keepaliveAdvance)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) { writeFrames() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(error) }

    func channelInactive(context: ChannelHandlerContext) { fail(LinkError.closed) }

    /// Fails all operations and closes the connection. Only the first error counts.
    func fail(_ error: any Error) {
        guard failure == nil else { return }
        let reason = error as? LinkError ?? .closed
        let (sends, receives, onHandshake) = (sends, receives, onHandshake)
        (failure, self.sends, self.receives, self.onHandshake) = (reason, [:], [:], nil)
        timer?.cancel()
        timer = nil
        onHandshake?(.failure(error))
        for promise in sends.values { promise.fail(reason) }
        for receive in receives.values { receive.promise.fail(reason) }
        context?.close(promise: nil)
    }

    private func deliver(on channel: LinkChannel) {
        guard receives[channel] != nil, let message = multiplexer.takeMessage(on: channel) else { return }
        receives.removeValue(forKey: channel)?.promise.succeed(message)
    }

    /// Writes only while the socket takes more, so that the multiplexer decides the order as late as possible.
    private func writeFrames() {
        guard let context, !isWriting else { return }
        isWriting = true
        defer { isWriting = false }
        while failure == nil, context.channel.isWritable, let frame = multiplexer.nextFrame() {
            write(frame.bytes)
            if let id = frame.completed { sends.removeValue(forKey: id)?.succeed() }
        }
    }

    private func write(_ frame: [UInt8]) {
        lastSent = .now()
        context?.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: frame)), promise: nil)
    }

    private func sendKeepalive(ifIdleFor time: TimeAmount) {
        guard failure == nil, lastSent + time <= .now() else { return }
        if context?.channel.isWritable == true { write(LinkMultiplexer.keepaliveFrame) } else { lastSent = .now() }
    }

    private func checkTimers() {
        guard lastReceived + Self.idleTimeout > .now() else { return fail(LinkError.timedOut) }
        sendKeepalive(ifIdleFor: Self.keepaliveInterval)
        guard failure == nil else { return }
        let deadline = min(lastSent + Self.keepaliveInterval, lastReceived + Self.idleTimeout)
        timer = context?.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.checkTimers() }
    }
}
