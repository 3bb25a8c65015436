internal import HTTPCore
internal import NIOCore
internal import ReverseProxy

/// Serves one HTTP/1 connection: parses requests from raw bytes and writes responses, without a separate codec.
///
/// For backpressure, it reads only when all buffered requests are answered and the channel is writable, so a client
/// that doesn't read holds at most one full buffer. All responses to one read go out in one flush.
final class HTTP1Connection: ChannelInboundHandler, ServedConnection {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = IOData

    enum Phase {
        /// Requests are being served.
        case open
        /// The last response is being written to the socket.
        case closing
        /// Lingering close: all output is written, and input is discarded so that the client can read the last
        /// response. With `untilAcknowledged`, it lasts until the client's TCP stack has acknowledged all output.
        case lingering(since: NIODeadline, untilAcknowledged: Bool)
        case closed
    }

    let loop: EventLoopState
    var context: ChannelHandlerContext?
    var phase = Phase.open
    private var parser: RequestParser
    var input = ByteBuffer()
    /// The number of bytes of the last request's body that are still to be discarded.
    var bodyBytesToSkip: UInt64 = 0
    /// Whether the client has half-closed the connection.
    var isInputClosed = false
    let output: ResponseWriter
    let isSecure: Bool
    var responseCount: UInt64 = 0
    private(set) var isProcessingInput = false
    /// When the server started waiting for the next request, or for the rest of the current one.
    var waitingSince = NIODeadline.now()
    /// Whether part of a request had arrived at the last read, so that the head timeout applies instead of the idle
    /// one.
    var hasPartialRequest = false
    var writeProgress = WriteProgress()
    /// The upload that is being received or is waiting for its response.
    var upload: UploadReceiver?
    /// The access log entry for `upload`, logged when the response is sent.
    var uploadLogEntry: AccessLogEntry?
    /// The request that is being proxied to an app.
    var proxiedRequest: HTTP1ProxiedRequest?
    var forwardedHeaderCache = ForwardedHeaderCache()
    /// Whether a request waits for its password check or for its site.
    var isSuspended = false
    /// The verification result for the suspended request.
    var completedPasswordCheck: CompletedPasswordCheck?
    /// The remote end of the connection.
    var client = ClientInfo(address: nil)

    /// `isSecure` means that a TLS handler precedes this one in the pipeline. `connector` is set on a tunnel's port.
    init(_ loop: EventLoopState, isSecure: Bool = false, connector: ConnectorTrust? = nil) {
        self.loop = loop
        self.isSecure = isSecure
        output = ResponseWriter(isEncrypted: isSecure, pool: loop.bufferPool)
        parser = RequestParser(loop.settings.requestLimits)
        client.connector = connector
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        // Over TLS, this handler is added after the handshake and never receives `channelActive`.
        guard isSecure else { return }
        client = ClientInfo(context.channel)
        client.isSecure = true
        context.read()
    }

    func channelActive(context: ChannelHandlerContext) {
        if !client.isBrambleNode { client = ClientInfo(context.channel, connector: client.connector) }
        guard loop.register(self, of: client) else {
            phase = .closed
            context.close(promise: nil)
            return
        }
        output.attach(context.channel)
        context.read()
    }

    func channelInactive(context: ChannelHandlerContext) {
        phase = .closed
        cancelUpload()
        cancelProxiedRequest()
        self.context = nil
        output.detach()
        loop.unregister(self)
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .open = phase else { return }
        var buffer = unwrapInboundIn(data)
        if input.readableBytes == 0 { input = buffer } else { input.writeBuffer(&buffer) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        switch phase {
        case .open: processInput(context)
        case .lingering: context.read()
        case .closing, .closed: break
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if case .open = phase, context.channel.isWritable { processInput(context) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .some(.inputClosed) = event as? ChannelEvent {
            isInputClosed = true
            switch phase {
            case .open: processInput(context)
            case .lingering(_, untilAcknowledged: false): close(context)
            // The client has half-closed and may still be reading.
            case .lingering(_, untilAcknowledged: true): break
            case .closing, .closed: break
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    /// Closes without logging, because broken connections are routine.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { close(context) }
}

// Request handling.
extension HTTP1Connection {
    var isOpen: Bool { if case .open = phase { true } else { false } }

    /// Responds to as many buffered requests as possible, flushes once, and reads more if the channel is writable.
    func processInput(_ context: ChannelHandlerContext) {
        guard !isProcessingInput else { return }
        isProcessingInput = true
        defer { isProcessingInput = false }
        var needsInput = false
        while !needsInput, canRespond(context) {
            needsInput = respondToBufferedRequests(context)
            // Output that has stopped the responses must go now, because sending it may let them continue.
            if isOpen { output.flush(context, in: needsInput || proxiedRequest != nil ? loop.flushBatch : nil) }
        }
        // Release the buffer so that the next read can reuse its memory.
        if input.readableBytes == 0 { input = ByteBuffer() }
        if isOpen, needsInput { readMoreOrClose(context) }
        if let upload { feedUpload(upload, context) }
        if let exchange = proxiedRequest?.exchange {
            forwardRequestBody(context)
            exchange.resumeReading()
        }
    }

    /// Whether the next response can start: the channel is writable and no earlier request is still in progress.
    private func canRespond(_ context: ChannelHandlerContext) -> Bool {
        isOpen && proxiedRequest == nil && !output.isSendingFile && upload == nil && !isSuspended
            && context.channel.isWritable
    }

    /// Responds to the requests in `input` for as long as that is possible. Returns true if more input is needed.
    private func respondToBufferedRequests(_ context: ChannelHandlerContext) -> Bool {
        while canRespond(context) {
            let skipped = Int(min(bodyBytesToSkip, UInt64(input.readableBytes)))
            input.moveReaderIndex(forwardBy: skipped)
            bodyBytesToSkip -= UInt64(skipped)
            guard bodyBytesToSkip == 0, input.readableBytes > 0 else { return true }
            // Borrow from a copy-on-write copy, because `input` is mutated while the span is in use.
            let bytes = input
            switch parser.parse(bytes.readableBytesUInt8Span) {
            case .incomplete: return true
            case .rejected(let rejection): reject(rejection, in: bytes, context)
            case .request(let head):
                let arrival = NIODeadline.now()
                hasPartialRequest = false
                // If one request came through a proxy, the whole connection belongs to that proxy.
                if head.cameThroughProxy || client.cameThroughProxy {
                    (client.cameThroughProxy, client.isThisNode) = (true, false)
                }
                var effectiveClient = loop.settings.clientResolver.resolve(
                    head, in: bytes.readableBytesUInt8Span, over: client)
                let decision = loop.responder.respond(
                    to: head, in: bytes.readableBytesUInt8Span, for: effectiveClient,
                    maxUploadSize: loop.settings.maxUploadSize, after: completedPasswordCheck.take())
                if case .suspend(let suspension) = decision {
                    suspend(for: suspension)
                    return false
                }
                // Access is decided, and the connection ends or the flag is reset, so this only affects the counters.
                let isCheck =
                    (!head.keepAlive || client.cameThroughProxy)
                    && loop.isClusterCheck(head, in: bytes.readableBytesUInt8Span)
                if isCheck { (client.isThisNode, effectiveClient.isThisNode) = (true, true) }
                let entry = loop.makeAccessLogEntry(for: head, in: bytes.readableBytesUInt8Span, of: effectiveClient)
                input.moveReaderIndex(forwardBy: head.length)
                switch decision {
                case .response(let response):
                    loop.recordRequest(
                        response, to: head, in: bytes.readableBytesUInt8Span, of: effectiveClient, since: arrival)
                    loop.log(entry, response)
                    send(response, to: head, context)
                case .upload(let consumer):
                    uploadLogEntry = entry
                    startUpload(consumer, head, context)
                case .proxy(let target):
                    let log = ProxyLogRecord(entry: entry, arrival: arrival, isClusterCheck: isCheck)
                    startProxying(target, head, in: bytes, of: effectiveClient, log, context)
                case .suspend: break
                }
            }
        }
        return false
    }

    /// Writes the response to a request, then keeps the connection alive or closes it.
    func send(_ response: Response, to head: RequestHead, _ context: ChannelHandlerContext) {
        let canSkipBody = prepareToSkipBody(head)
        let keepsAlive = head.keepAlive && canSkipBody && !loop.isClosing
        var connectionHeader: StaticString?
        if !keepsAlive {
            connectionHeader = "Connection: close\r\n"
        } else if head.minorVersion == 0 {
            connectionHeader = "Connection: keep-alive\r\n"
        }
        writeResponse(response, connectionHeader, context)
        if !keepsAlive {
            closeAfterWriting(context, lingers: !canSkipBody || input.readableBytes > 0 || bodyBytesToSkip > 0)
        }
    }

    /// Arranges to discard the request's body. Returns false if the next request can't be reached that way.
    private func prepareToSkipBody(_ head: RequestHead) -> Bool {
        switch head.body {
        case .none: return true
        case .chunked, .untilEndOfStream: return false
        case .length(let length):
            // A client that expects `100 Continue` may or may not send the body, so the next request's start is
            // unknown.
            guard length <= loop.settings.maxSkippedBodySize, !head.expectsContinue else { return false }
            bodyBytesToSkip = length
            return true
        }
    }

    /// Sends an error response and closes. `bytes` start at the rejected request; nil means the remaining input.
    func reject(_ rejection: RequestRejection, in bytes: ByteBuffer? = nil, _ context: ChannelHandlerContext) {
        let bytes = bytes ?? input
        let response = loop.responder.respond(to: rejection, in: bytes.readableBytesUInt8Span)
        loop.log(rejectionOf: client, response)
        writeResponse(response, "Connection: close\r\n", context)
        closeAfterWriting(context, lingers: true)
    }

    /// Records a response in the metrics and appends it to the output. `connectionHeader` is a whole header line.
    func writeResponse(_ response: Response, _ connectionHeader: StaticString?, _ context: ChannelHandlerContext) {
        responseCount &+= 1
        loop.counters.recordResponse(
            response.head.status.rawValue, bytes: response.head.bytes.readableBytes + response.bodySize,
            over: isSecure ? .https : .http, isThisNode: client.isThisNode)
        let fileSent = output.append(
            response, commonHeaders: loop.commonHeaderLines(isSecure: isSecure && !response.head.hasHSTSHeader),
            connection: connectionHeader, to: context)
        guard let fileSent else { return }
        fileSent.assumeIsolated().whenComplete { result in
            self.output.finishFile(context.channel)
            if case (.success, .open) = (result, self.phase) { self.processInput(context) }
        }
    }

    /// Reads more input after all requests are answered, or closes if no more will be served.
    private func readMoreOrClose(_ context: ChannelHandlerContext) {
        guard !isInputClosed else { return closeAfterWriting(context, lingers: false) }
        if loop.isClosing, isBetweenRequests, responseCount > 0 { return closeAfterWriting(context, lingers: false) }
        let isPartial = !isBetweenRequests
        if !isPartial || !hasPartialRequest { waitingSince = .now() }
        hasPartialRequest = isPartial
        context.read()
    }

    /// Whether no request is being received, uploaded or proxied.
    var isBetweenRequests: Bool {
        !parser.hasPartialHead && bodyBytesToSkip == 0 && input.readableBytes == 0 && upload == nil
            && proxiedRequest == nil
    }
}
