internal import HTTPCore
internal import NIOCore
internal import ReverseProxy

/// The channel handler of an HTTP/2 connection. It responds to the requests that its ``HTTP2Session`` decodes.
final class HTTP2Connection: ChannelInboundHandler, ServedConnection {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// A request whose body is being received as an upload.
    struct PendingUpload {
        let receiver: UploadReceiver
        /// The access log entry to write with the response.
        let logEntry: AccessLogEntry?
        /// Body bytes not yet passed to the receiver.
        var input = ByteBuffer()
    }

    /// A request whose head has arrived. `endStream` means that it has no body.
    struct Request {
        let stream: HTTP2StreamID
        /// The head in HTTP/1.1 syntax.
        let http1Head: ByteBuffer
        let endStream: Bool
        var arrival = NIODeadline.now()
    }

    enum Phase {
        case open
        /// GOAWAY was sent, and the open streams are finishing.
        case draining
        case closing
    }

    let loop: EventLoopState
    var context: ChannelHandlerContext?
    var session: HTTP2Session
    private var input = ByteBuffer()
    private var receiveBudget = HTTP2ReceiveBudget()
    private(set) var client = ClientInfo(address: nil)
    var phase = Phase.open
    private var isProcessing = false
    /// Whether processing is paused so that the event loop can serve other connections.
    private var isYielding = false

    var uploads: [HTTP2StreamID: PendingUpload] = [:]
    var proxiedStreams: [HTTP2StreamID: HTTP2ProxiedStream] = [:]
    var forwardedHeaderCache = ForwardedHeaderCache()
    /// The streams that wait for password verification or for their site, with the body data received meanwhile.
    var suspendedStreams: [HTTP2StreamID: (content: ByteBuffer, isLast: Bool)] = [:]
    /// The response bodies being sent, in round-robin order.
    var responseBodies: [HTTP2ResponseBody] = []
    /// File requests that are deferred until another file is done, to limit open file descriptors.
    var deferredRequests: [Request] = []

    /// When the client last sent a request or body data, or accepted response data.
    var lastProgress = NIODeadline.now()
    /// The bytes by which the send windows have grown since a window update last counted as progress.
    private var windowCredit = 0
    var writeProgress = WriteProgress()
    /// The total number of bytes written to the channel.
    var bytesWritten: UInt64 = 0

    /// How many files may be sent at once, and how many more may be open on paused streams, such as a browser's videos.
    private static let maxOpenFiles = (sending: 16, paused: 48)
    /// How much output is collected before it is written to the channel.
    private static let flushThreshold = 32 << 10

    init(_ loop: EventLoopState) {
        self.loop = loop
        session = HTTP2Session(HTTP2Session.Limits(maxHeaderListSize: loop.settings.requestLimits.maxHeadSize))
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        client = ClientInfo(context.channel)
        client.isSecure = true
        processIO()
    }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelInactive(context: ChannelHandlerContext) {
        abortUploads()
        cancelProxiedStreams()
        receiveBudget = HTTP2ReceiveBudget()
        self.context = nil
        loop.unregister(self)
        context.fireChannelInactive()
    }

    /// Broken connections are routine, so the error is not logged.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .some(.inputClosed) = event as? ChannelEvent {
            // The client has half-closed, but may still read the responses to its complete requests.
            for (stream, pending) in uploads where !pending.receiver.isInputClosed {
                pending.receiver.cancel()
                uploads[stream] = nil
            }
            startDraining()
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if input.readableBytes == 0 { input = bytes } else { input.writeBuffer(&bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) { processIO() }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        // Deferred: this can be called from inside a write, which would then never return.
        if context.channel.isWritable { context.eventLoop.assumeIsolated().execute { self.processIO() } }
        context.fireChannelWritabilityChanged()
    }

    /// Processes input and writes output until blocked or out of time, and reads more unless there is backpressure.
    func processIO() {
        guard !isProcessing, !isYielding, let context else { return }
        isProcessing = true
        defer { isProcessing = false }
        var needsInput = false
        let sliceEnd = NIODeadline.now() + TimeSlice.maxDuration
        while context.channel.isWritable, phase != .closing {
            if session.output.capacity == 0 { session.output = loop.bufferPool.take() }
            while !needsInput, session.output.readableBytes < Self.flushThreshold, case let now = NIODeadline.now(),
                now < sliceEnd
            {
                if let event = session.nextEvent(&input) { handle(event, at: now) } else { needsInput = true }
            }
            writeResponseBodies()
            updateReceiveWindow()
            let isDone = needsInput && session.output.readableBytes < Self.flushThreshold
            flush(context)
            if isDone { break }
            if .now() >= sliceEnd {
                isYielding = true
                TimeSlice.resumeAfterYielding(on: context.eventLoop) {
                    self.isYielding = false
                    self.processIO()
                }
                return
            }
        }
        if session.output.readableBytes == 0 { loop.bufferPool.recycle(&session.output) }
        if input.readableBytes == 0 { input = ByteBuffer() }
        if session.hasFailed { return close(context) }
        closeIfDrained(context)
        if needsInput, phase != .closing, context.channel.isWritable { context.read() }
    }

    /// Whether a receive window may need reopening, or borrowed memory may need returning.
    var needsWindowUpdate: Bool {
        session.connectionWindow.receive < HTTP2ReceiveBudget.initialWindow || receiveBudget.hasBorrowedMemory
            || session.streams.contains(where: \.expectsBody)
    }

    /// Reopens the receive windows as upstreams and uploads consume the request bodies.
    private func updateReceiveWindow() {
        guard needsWindowUpdate else { return }
        receiveBudget.update(&session, totalBuffered: bufferedRequestBytes, pool: loop.settings.requestBodyQuota) {
            stream in
            if let proxied = proxiedStreams[stream] {
                return .init(unconsumed: proxied.requestBody.readableBytes, unsent: proxied.exchange.unsentBytes)
            }
            return .init(
                unconsumed: (uploads[stream]?.input ?? suspendedStreams[stream]?.content)?.readableBytes ?? 0)
        }
    }

    private func flush(_ context: ChannelHandlerContext) {
        guard session.output.readableBytes > 0 else { return }
        bytesWritten += UInt64(session.output.readableBytes)
        context.writeAndFlush(wrapOutboundOut(session.output), promise: nil)
        loop.bufferPool.recycle(&session.output)
    }

    private func handle(_ event: HTTP2Session.Event, at now: NIODeadline) {
        switch event {
        case .request(let stream, let headers, let endStream):
            lastProgress = now
            guard let http1Head = HTTP2RequestTranslator.translate(headers) else {
                return reset(stream, .protocolError)
            }
            respond(Request(stream: stream, http1Head: http1Head, endStream: endStream, arrival: now))
            if loop.isClosing { startDraining() }
        case .content(let stream, let content, let isLast):
            lastProgress = now
            receiveBody(content, isLast, stream)
        case .streamReset(let stream): discardStream(stream)
        case .sendWindowIncreased(let count):
            // Tiny window updates don't count as progress.
            windowCredit += count
            if windowCredit >= WriteProgress.minBytes { (windowCredit, lastProgress) = (0, now) }
        case .goAwayReceived: startDraining()
        }
    }

    /// Writes response bodies as flow control allows, one frame per stream in turn.
    private func writeResponseBodies() {
        respondToDeferredRequests()
        // The number of bodies not yet found to be blocked by flow control.
        var unchecked = responseBodies.count
        while unchecked > 0, session.output.readableBytes < Self.flushThreshold {
            var body = responseBodies.removeFirst()
            let capacity = session.sendCapacity(on: body.stream)
            guard capacity > 0 else {
                responseBodies.append(body)
                unchecked -= 1
                continue
            }
            if let chunk = body.readChunk(atMost: capacity) {
                session.sendData(chunk, on: body.stream, isLast: body.isComplete)
                if body.isComplete { lastProgress = .now() } else { responseBodies.append(body) }
            } else {
                // RST_STREAM is the only way to signal a truncated body.
                reset(body.stream, .internalError)
            }
            respondToDeferredRequests()
            unchecked = responseBodies.count
        }
        writeProxiedBodies(upTo: Self.flushThreshold)
    }

    private func respondToDeferredRequests() {
        while !deferredRequests.isEmpty, !isAtFileLimit { respond(deferredRequests.removeFirst()) }
    }

    /// Whether another file response would exceed ``maxOpenFiles``.
    private var isAtFileLimit: Bool {
        let files = responseBodies.lazy.filter(\.isFile)
        return files.count { !session.isBlocked($0.stream) } >= Self.maxOpenFiles.sending
            || files.count >= Self.maxOpenFiles.sending + Self.maxOpenFiles.paused
    }
}

// Request handling.
extension HTTP2Connection {
    /// Parses, routes and answers a request. `completedCheck` is set when it resumes after password verification.
    func respond(_ request: Request, _ completedCheck: CompletedPasswordCheck? = nil) {
        // Through a local reference, the responder is borrowed instead of copied.
        let loop = loop
        var parser = RequestParser(loop.settings.requestLimits)
        let http1Head = request.http1Head
        switch parser.parse(http1Head.readableBytesUInt8Span) {
        case .incomplete: reset(request.stream, .protocolError)
        case .rejected(let rejection):
            let response = loop.responder.respond(to: rejection, in: http1Head.readableBytesUInt8Span)
            loop.log(rejectionOf: client, response)
            send(response, on: request.stream)
        case .request(var head):
            // The headers announce a body, but the stream has ended (RFC 9113 §8.1.1).
            if request.endStream, head.body != .none, head.body != .length(0) {
                return reset(request.stream, .protocolError)
            }
            if case .length(let length) = head.body { session.setContentLength(length, on: request.stream) }
            if !request.endStream, head.body == .none { head.body = .untilEndOfStream }
            if head.cameThroughProxy { (client.cameThroughProxy, client.isThisNode) = (true, false) }
            let effectiveClient = loop.settings.clientResolver.resolve(
                head, in: http1Head.readableBytesUInt8Span, over: client)
            let decision = loop.responder.respond(
                to: head, in: http1Head.readableBytesUInt8Span, for: effectiveClient,
                maxUploadSize: loop.settings.maxUploadSize, after: completedCheck)
            let entry = loop.makeAccessLogEntry(
                for: head, in: http1Head.readableBytesUInt8Span, of: effectiveClient, isHTTP2: true)
            switch decision {
            case .response(let response):
                if case .file = response.body, isAtFileLimit { return deferredRequests.append(request) }
                loop.recordRequest(
                    response, to: head, in: http1Head.readableBytesUInt8Span, of: effectiveClient,
                    since: request.arrival)
                loop.log(entry, response)
                send(response, on: request.stream)
            case .upload(let consumer): startUpload(consumer, head, request, entry)
            case .proxy(let proxyTarget):
                let log = ProxyLogRecord(entry: entry, arrival: request.arrival)
                startProxying(proxyTarget, head, in: http1Head, of: effectiveClient, request, log)
            case .suspend(let suspension): suspend(request, for: suspension)
            }
        }
    }

    /// Records a response in the metrics and sends its head. A body that doesn't fit into one frame now is queued.
    func send(_ response: Response, on stream: HTTP2StreamID) {
        loop.counters.recordResponse(
            response.head.status.rawValue, bytes: response.head.bytes.readableBytes + response.bodySize, over: .http2,
            isThisNode: client.isThisNode)
        let size = response.bodySize
        session.sendHeaders(
            (response.head.headerBlock, loop.commonHTTP2Fields(omittingHSTS: response.head.hasHSTSHeader)), on: stream,
            endStream: size == 0)
        if case .memory(let body) = response.body, size > 0, size <= session.sendCapacity(on: stream) {
            session.sendData(body, on: stream, isLast: true)
        } else if size > 0 {
            responseBodies.append(HTTP2ResponseBody(response, on: stream))
        }
    }

    /// Sends RST_STREAM and discards the stream's state. Other streams continue.
    func reset(_ stream: HTTP2StreamID, _ code: HTTP2ErrorCode) {
        session.reset(stream, code)
        discardStream(stream)
    }

    private func discardStream(_ stream: HTTP2StreamID) {
        uploads.removeValue(forKey: stream)?.receiver.cancel()
        cancelProxiedStream(stream)
        suspendedStreams[stream] = nil
        deferredRequests.removeAll { $0.stream == stream }
        responseBodies.removeAll { $0.stream == stream }
    }
}
