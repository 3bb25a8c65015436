internal import Balancing
internal import Exchange
internal import HTTPCore
internal import NIOCore

/// An HTTP/1.1 connection to an upstream. It carries one request at a time and can be reused for any client.
final class UpstreamConnection: ChannelInboundHandler, BatchFlushable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = IOData

    private enum Phase {
        case idle
        case awaitingHead
        /// The head is held back until this many body bytes have arrived: a partly forwarded response can't be retried.
        case buffering(UInt64)
        case streamingBody(BodyDecoder)
        /// After a protocol upgrade: bytes flow both ways until one side closes.
        case upgraded
        case closed
    }

    let upstream: Upstream
    /// Whether the channel uses TLS, whose handler takes `ByteBuffer` instead of `IOData`.
    private let isEncrypted: Bool
    private var context: ChannelHandlerContext?
    /// Set with the first request, if the upstream is local.
    private var socket: DirectSocket?
    /// A request without a body that waits for the ``FlushBatch``.
    private var batchedHead: ByteBuffer?
    private var phase = Phase.idle
    private var parser: UpstreamResponseParser
    private var input = ByteBuffer()
    private var delegate: (any UpstreamConnectionDelegate)?
    private var request: UpstreamRequest?
    private var responseHead: UpstreamResponseHead?
    private var isRequestComplete = false
    private var isReading = false
    private var isProcessingInput = false
    /// Whether the channel has reported an error, so its close is not a clean end of the body.
    private var hasFailed = false
    private var requestCount = 0
    /// When the connection last became idle.
    private(set) var idleSince = NIODeadline.now()
    /// How long the connection may stay idle. After that, the upstream may close it at any moment.
    private(set) var idleTimeout = UpstreamConnection.defaultIdleTimeout

    /// Just below the five seconds after which Node.js closes an idle connection.
    private static let defaultIdleTimeout = TimeAmount.seconds(4)
    /// The largest body that is buffered to allow a retry. Larger ones are streamed.
    private static let maxBufferedBodySize: UInt64 = 64 << 10
    private static let crlf = ByteBuffer(string: "\r\n")

    /// With `keepsDate`, responses keep the upstream's `Date` header.
    init(to upstream: Upstream, keepsDate: Bool = false) {
        (self.upstream, isEncrypted) = (upstream, upstream.address.isEncrypted)
        parser = UpstreamResponseParser(keepsDate: keepsDate)
    }

    /// Whether the connection is open and free for the next request.
    var isIdle: Bool { if case .idle = phase { context != nil } else { false } }

    /// Whether the upstream's TCP stack has yet to acknowledge some of the sent bytes.
    var hasUnacknowledgedBytes: Bool { context.map { SocketQueues.hasUnacknowledgedOutput($0.channel) } ?? false }

    /// Whether the upstream can accept more of the request body.
    var isWritable: Bool { context?.channel.isWritable ?? false }
    /// The bytes in the channel's write buffer.
    var unsentBytes: Int { (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { (self.context, socket) = (nil, nil) }

    // MARK: Request

    /// Sends the request head. The response goes to `delegate`.
    func startRequest(
        _ request: UpstreamRequest, for delegate: any UpstreamConnectionDelegate, in batch: FlushBatch? = nil
    ) {
        (self.request, self.delegate) = (request, delegate)
        (phase, isRequestComplete) = (.awaitingHead, request.body == .none)
        requestCount += 1
        if requestCount == 1, case .local = upstream.address, let context { socket = DirectSocket(context.channel) }
        let head =
            switch upstream.address {
            case .local, .peer: request.head
            case .external(let host): request.head(for: host)
            case .home: request.headForHome
            }
        if isRequestComplete {
            batchedHead = head
            if let batch { batch.add(self) } else { flushBatched() }
        } else {
            // The flush waits, because the body's first bytes may already be available.
            write(head)
        }
        read()
    }

    func flushBatched() {
        guard var head = batchedHead.take() else { return }
        head.moveReaderIndex(forwardBy: socket?.send(head) ?? 0)
        guard head.readableBytes > 0 else { return }
        write(head)
        flush()
    }

    /// Writes a part of the request body, as a chunk unless the body's length is known.
    func sendBody(_ content: ByteBuffer) {
        guard content.readableBytes > 0 else { return }
        guard case .length? = request?.body else {
            write(ByteBuffer(string: String(content.readableBytes, radix: 16) + "\r\n"))
            write(content)
            return write(Self.crlf)
        }
        write(content)
    }

    /// Writes bytes of an upgraded protocol, without framing.
    func sendRaw(_ bytes: ByteBuffer) { write(bytes) }

    /// Ends the request body and flushes.
    func endRequest() {
        guard !isRequestComplete else { return }
        isRequestComplete = true
        if case .length? = request?.body {} else { write(ByteBuffer(string: "0\r\n\r\n")) }
        flush()
    }

    func flush() { context?.flush() }

    private func write(_ bytes: ByteBuffer) {
        guard let context else { return }
        socket?.recordChannelWrite()
        context.write(isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)), promise: nil)
    }

    /// Closes the connection without notifying the delegate.
    func close() {
        (phase, delegate, batchedHead) = (.closed, nil, nil)
        context?.close(promise: nil)
    }

    // MARK: Response

    /// Resumes reading the response after downstream backpressure has eased.
    func resumeReading() {
        guard !isReading else { return }
        processInput()
        if case .closed = phase { return }
        if delegate?.isDownstreamWritable ?? true { read() }
    }

    /// Stops buffering the response and forwards what has arrived, if anything is held back.
    func stopBuffering() {
        guard case .buffering = phase else { return }
        phase = .buffering(0)
        processInput()
    }

    private func read() {
        guard !isReading, let context else { return }
        isReading = true
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if input.readableBytes == 0 { input = bytes } else { input.writeBuffer(&bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        processInput()
        // Many apps send the body only after the head is acknowledged, so a delayed ACK would stall them.
        if responseHead != nil, delegate != nil { QuickAck.enable(context.channel) }
        switch phase {
        case .idle, .awaitingHead, .buffering: read()
        case .streamingBody, .upgraded: if delegate?.isDownstreamWritable ?? false { read() }
        case .closed: break
        }
    }

    /// Parses the buffered input and passes the response to the delegate.
    private func processInput() {
        guard let delegate else {
            if input.readableBytes > 0 { close() }
            return
        }
        // Delegate callbacks may re-enter this method.
        guard !isProcessingInput else { return }
        isProcessingInput = true
        defer { isProcessingInput = false }
        while true {
            // A copy-on-write copy, so that `input` can change while the span is borrowed.
            let bytes = input
            switch phase {
            case .awaitingHead:
                switch parser.parse(bytes.readableBytesUInt8Span, isHeadRequest: request?.isHeadRequest ?? false) {
                case .incomplete: return
                case .invalid: return fail(.connectionBroken)
                case .head(let head, let length):
                    input.moveReaderIndex(forwardBy: length)
                    guard handleHead(head, for: delegate) else { return fail(.connectionBroken) }
                }
            case .buffering(let length):
                guard bytes.readableBytes >= length, let responseHead else { return }
                phase = .streamingBody(BodyDecoder(responseHead.body))
                delegate.didReceiveHead(responseHead)
            case .streamingBody(var decoder):
                let step = decoder.decode(bytes.readableBytesUInt8Span)
                phase = .streamingBody(decoder)
                switch step {
                case .incomplete:
                    input = ByteBuffer()
                    return delegate.didCompleteRead()
                case .content(let range):
                    input.moveReaderIndex(forwardBy: range.lowerBound)
                    if let content = input.readSlice(length: range.count) { delegate.didReceiveBody(content) }
                case .ended(let count):
                    input.moveReaderIndex(forwardBy: count)
                    return finishResponse()
                case .malformed: return fail(.connectionBroken)
                }
            case .upgraded:
                input = ByteBuffer()
                if bytes.readableBytes > 0 { delegate.didReceiveBody(bytes) }
                return delegate.didCompleteRead()
            case .idle, .closed: return
            }
        }
    }

    /// Handles a parsed response head. Returns false for a 101 to a request that asked for no upgrade.
    private func handleHead(_ head: UpstreamResponseHead, for delegate: any UpstreamConnectionDelegate) -> Bool {
        // Interim responses are not forwarded.
        guard head.isFinal else { return true }
        guard head.status == 101 else {
            (responseHead, phase) = (head, .buffering(0))
            if case .length(let length) = head.body, length <= Self.maxBufferedBodySize, delegate.isRetryable {
                phase = .buffering(length)
            }
            return true
        }
        guard request?.upgrade != nil else { return false }
        phase = .upgraded
        delegate.didReceiveHead(head)
        return true
    }

    /// Completes the response. The connection is reused only if the whole request was sent and no input is left over.
    private func finishResponse() {
        let (delegate, responseHead) = (delegate, responseHead)
        self.delegate = nil
        let announcedTimeout = responseHead?.keepAliveTimeout.map {
            TimeAmount.seconds(Int64(max(1, min($0, 3600)) - 1))
        }
        // An upstream that has answered before the request was sent is out of step.
        if responseHead?.keepAlive == true, isRequestComplete, batchedHead == nil, input.readableBytes == 0,
            announcedTimeout != .zero
        {
            (phase, request, self.responseHead) = (.idle, nil, nil)
            (idleSince, idleTimeout) = (.now(), announcedTimeout ?? Self.defaultIdleTimeout)
            input = ByteBuffer()
        } else {
            close()
        }
        delegate?.didFinishResponse()
        // Keep a read pending, to notice when the upstream closes the idle connection.
        if isIdle { read() }
    }

    private func fail(_ problem: UpstreamProblem) {
        let delegate = delegate
        close()
        delegate?.didFail(problem, wasReused: requestCount > 1 && responseHead == nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        switch phase {
        case .streamingBody where responseHead?.body == .untilEndOfStream && !hasFailed:
            self.context = nil
            finishResponse()
        // An upgraded protocol ends when its connection closes.
        case .upgraded:
            phase = .closed
            let delegate = delegate
            self.delegate = nil
            delegate?.didFinishResponse()
        case .idle, .closed: phase = .closed
        case .awaitingHead, .buffering, .streamingBody: fail(.connectionBroken)
        }
        context.fireChannelInactive()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { delegate?.upstreamDidBecomeWritable() }
    }

    /// Closes the channel. `channelInactive` then notifies the delegate.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        hasFailed = true
        context.close(promise: nil)
    }
}
