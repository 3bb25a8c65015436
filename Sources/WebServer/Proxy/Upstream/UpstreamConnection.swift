internal import Balancing
internal import Exchange
internal import NIOCore

/// A connection to one copy of an app: for one request at a time, whoever asks.
final class UpstreamConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = IOData

    private enum Phase {
        case idle
        case awaitingHead
        /// The head is here, and waits for so many bytes of its body: a visitor who has a part of an answer can't get another one.
        case buffering(UInt64)
        case streamingBody(BodyDecoder)
        /// Another protocol: bytes go both ways until one side ends.
        case upgraded
        case closed
    }

    /// Which copy it leads to.
    let upstream: Upstream
    /// Whether what is written is encrypted on its way: then only bytes can be.
    private let isEncrypted: Bool
    private var context: ChannelHandlerContext?
    private var phase = Phase.idle
    private var parser: UpstreamResponseParser
    private var input = ByteBuffer()
    private var delegate: (any UpstreamConnectionDelegate)?
    private var request: UpstreamRequest?
    private var responseHead: UpstreamResponseHead?
    private var isRequestComplete = false
    private var isReading = false
    private var isProcessingInput = false
    /// Whether it has ended otherwise than it should.
    private var hasFailed = false
    private var requestCount = 0
    /// Since when it has been waiting for a request.
    private(set) var idleSince = NIODeadline.now()
    /// How long it may wait: the app may end it at any moment after that.
    private(set) var idleTimeout = UpstreamConnection.defaultIdleTimeout

    /// Node.js keeps a connection for five seconds.
    private static let defaultIdleTimeout = TimeAmount.seconds(4)
    /// A longer answer goes to the visitor piece by piece.
    private static let maxBufferedBodySize: UInt64 = 64 << 10
    private static let crlf = ByteBuffer(string: "\r\n")

    /// `keepsDate`: answers keep the time that the app has written into them.
    init(to upstream: Upstream, keepsDate: Bool = false) {
        (self.upstream, isEncrypted) = (upstream, upstream.address.isEncrypted)
        parser = UpstreamResponseParser(keepsDate: keepsDate)
    }

    /// Whether the next request can use it.
    var isIdle: Bool { if case .idle = phase { context != nil } else { false } }

    /// Whether the other end's system has yet to say that it has got what was sent.
    var hasUnacknowledgedBytes: Bool { context.map { SocketQueues.hasUnacknowledgedOutput($0.channel) } ?? false }

    /// Whether the app can take more of the request's body.
    var isWritable: Bool { context?.channel.isWritable ?? false }
    /// The bytes in the channel's write buffer.
    var unsentBytes: Int { (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    // MARK: The request

    /// Sends the head of a request, whose answer goes to `listener`.
    func startRequest(
        _ request: UpstreamRequest, for delegate: any UpstreamConnectionDelegate, in batch: FlushBatch? = nil
    ) {
        (self.request, self.delegate) = (request, delegate)
        (phase, isRequestComplete) = (.awaitingHead, request.body == .none)
        requestCount += 1
        if case .external(let host) = upstream.address { write(request.head(for: host)) } else { write(request.head) }
        // The beginning of its body may be here already.
        if isRequestComplete, let context {
            if let batch { batch.flush(context) } else { context.flush() }
        }
        read()
    }

    /// A part of the request's body.
    func sendBody(_ content: ByteBuffer) {
        guard content.readableBytes > 0 else { return }
        guard case .length? = request?.body else {
            write(ByteBuffer(string: String(content.readableBytes, radix: 16) + "\r\n"))
            write(content)
            return write(Self.crlf)
        }
        write(content)
    }

    /// Bytes of another protocol.
    func sendRaw(_ bytes: ByteBuffer) { write(bytes) }

    /// The request's body is whole.
    func endRequest() {
        guard !isRequestComplete else { return }
        isRequestComplete = true
        if case .length? = request?.body {} else { write(ByteBuffer(string: "0\r\n\r\n")) }
        flush()
    }

    func flush() { context?.flush() }

    private func write(_ bytes: ByteBuffer) {
        guard let context else { return }
        context.write(isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)), promise: nil)
    }

    /// Nobody wants the answer any more.
    func close() {
        (phase, delegate) = (.closed, nil)
        context?.close(promise: nil)
    }

    // MARK: The answer

    /// The listener can take more again.
    func resumeReading() {
        guard !isReading else { return }
        processInput()
        if case .closed = phase { return }
        if delegate?.isDownstreamWritable ?? true { read() }
    }

    /// Passes on what is held back of an answer, if anything is.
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
        // Many apps send the head first, and the rest when the system says that the head has come. It would wait with that.
        if responseHead != nil, delegate != nil { QuickAck.enable(context.channel) }
        switch phase {
        case .idle, .awaitingHead, .buffering: read()
        case .streamingBody, .upgraded: if delegate?.isDownstreamWritable ?? false { read() }
        case .closed: break
        }
    }

    private func processInput() {
        guard let delegate else {
            if input.readableBytes > 0 { close() }
            return
        }
        // What is passed on may make room for more.
        guard !isProcessingInput else { return }
        isProcessingInput = true
        defer { isProcessingInput = false }
        while true {
            // A copy of the reference: the bytes must not change while they are read.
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
            case .streamingBody(var reader):
                let step = reader.decode(bytes.readableBytesUInt8Span)
                phase = .streamingBody(reader)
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

    /// False for what can't be an answer to the request.
    private func handleHead(_ head: UpstreamResponseHead, for delegate: any UpstreamConnectionDelegate) -> Bool {
        // What comes before the answer is between the app and this server.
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

    /// The answer is whole. Without all of the request, or with something left over, nobody knows where the next one would begin.
    private func finishResponse() {
        let (delegate, responseHead) = (delegate, responseHead)
        self.delegate = nil
        let announcedTimeout = responseHead?.keepAliveTimeout.map {
            TimeAmount.seconds(Int64(max(1, min($0, 3600)) - 1))
        }
        if responseHead?.keepAlive == true, isRequestComplete, input.readableBytes == 0, announcedTimeout != .zero {
            (phase, request, self.responseHead) = (.idle, nil, nil)
            (idleSince, idleTimeout) = (.now(), announcedTimeout ?? Self.defaultIdleTimeout)
            input = ByteBuffer()
        } else {
            close()
        }
        delegate?.didFinishResponse()
        // Apps say nothing unasked, but for good-bye: that must be heard.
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
        // Another protocol ends with its connection.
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

    /// `channelInactive` follows.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        hasFailed = true
        context.close(promise: nil)
    }
}
