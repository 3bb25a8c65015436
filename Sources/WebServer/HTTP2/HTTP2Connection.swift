internal import NIOCore

/// One connection that speaks HTTP/2: what its ``HTTP2Session`` says is asked for gets its answer.
final class HTTP2Connection: ChannelInboundHandler, ServedConnection {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// A request whose body somebody takes.
    struct PendingUpload {
        let receiver: UploadReceiver
        /// What is logged of it in the end.
        let logEntry: AccessLogEntry?
        /// What has come and is not with whoever takes it.
        var input = ByteBuffer()
    }

    /// A request, and whether all of it is here.
    struct Request {
        let stream: HTTP2StreamID
        let http1Head: ByteBuffer
        let endStream: Bool
        var arrival = NIODeadline.now()
    }

    enum Phase {
        case open
        /// The client has been asked to go elsewhere with new requests.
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
    /// Whether it is the turn of the others for a moment.
    private var isYielding = false

    var uploads: [HTTP2StreamID: PendingUpload] = [:]
    /// What apps are answering.
    var proxiedStreams: [HTTP2StreamID: HTTP2ProxiedStream] = [:]
    var forwardedHeaderCache = ForwardedHeaderCache()
    /// Requests whose password is being compared, with what has come of their bodies meanwhile.
    var awaitingPassword: [HTTP2StreamID: (content: ByteBuffer, isLast: Bool)] = [:]
    /// Responses whose bodies are on their way, the next one first.
    var responseBodies: [HTTP2ResponseBody] = []
    /// Requests that wait until a file has been sent: each takes a descriptor.
    var deferredRequests: [Request] = []

    /// When the client last asked for something, sent something or took something.
    var lastProgress = NIODeadline.now()
    /// How much more the client has agreed to take since then.
    private var windowCredit = 0
    var writeProgress = WriteProgress()
    /// How many bytes were handed to the channel.
    var bytesWritten: UInt64 = 0

    /// So many files are sent at once, and so many more may be open whose streams the client has paused, as browsers do with videos.
    private static let maxOpenFiles = (sent: 16, paused: 48)
    /// So much is made before the channel gets it.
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

    /// A broken connection is the network's daily bread, not an error of ours.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .some(.inputClosed) = event as? ChannelEvent {
            // Nothing more comes, and what is asked for may still be taken.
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
        // Not at once: this may come from within a write, which would then go on and on.
        if context.channel.isWritable { context.eventLoop.assumeIsolated().execute { self.processIO() } }
        context.fireChannelWritabilityChanged()
    }

    /// Does all that can be done now, and reads on if the client keeps up.
    func processIO() {
        guard !isProcessing, !isYielding, let context else { return }
        isProcessing = true
        defer { isProcessing = false }
        var needsInput = false
        if session.output.capacity == 0 { session.output = loop.reusableBuffer.take() }
        let sliceEnd = NIODeadline.now() + TimeSlice.maxDuration
        while context.channel.isWritable, phase != .closing {
            while !needsInput, session.output.readableBytes < Self.flushThreshold, .now() < sliceEnd {
                if let event = session.nextEvent(&input) { handle(event) } else { needsInput = true }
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
        if session.output.readableBytes == 0 { loop.reusableBuffer.recycle(&session.output) }
        if input.readableBytes == 0 { input = ByteBuffer() }
        if session.hasFailed { return close(context) }
        closeIfDrained(context)
        if needsInput, phase != .closing, context.channel.isWritable { context.read() }
    }

    /// Whether a receive window may have to be opened, or memory returned.
    var needsWindowUpdate: Bool {
        session.window.in < HTTP2ReceiveBudget.initialWindow || !receiveBudget.isMinimal
            || session.streams.contains(where: \.expectsBody)
    }

    /// Reopens the windows as apps and uploads take the request bodies.
    private func updateReceiveWindow() {
        guard needsWindowUpdate else { return }
        receiveBudget.update(&session, total: bufferedRequestBytes, pool: loop.settings.requestBodyQuota) { stream in
            if let proxied = proxiedStreams[stream] {
                return .init(unconsumed: proxied.requestBody.readableBytes, unsent: proxied.exchange.unsentBytes)
            }
            return .init(unconsumed: (uploads[stream]?.input ?? awaitingPassword[stream]?.content)?.readableBytes ?? 0)
        }
    }

    private func flush(_ context: ChannelHandlerContext) {
        guard session.output.readableBytes > 0 else { return }
        bytesWritten += UInt64(session.output.readableBytes)
        context.writeAndFlush(wrapOutboundOut(session.output), promise: nil)
        loop.reusableBuffer.recycle(&session.output)
    }

    private func handle(_ event: HTTP2Session.Event) {
        switch event {
        case .request(let stream, let headers, let endStream):
            lastProgress = .now()
            guard let text = HTTP2RequestTranslator.translate(headers) else { return reset(stream, .protocolError) }
            respond(Request(stream: stream, http1Head: text, endStream: endStream, arrival: lastProgress))
            if loop.isClosing { startDraining() }
        case .content(let stream, let content, let isLast):
            lastProgress = .now()
            receiveBody(content, isLast, stream)
        case .ended(let stream): discardStream(stream)
        case .room(let count):
            // A byte now and then is no progress.
            windowCredit += count
            if windowCredit >= WriteProgress.minBytes { (windowCredit, lastProgress) = (0, .now()) }
        case .leaves: startDraining()
        }
    }

    /// Adds what clients may have of the bodies, a frame of each in turn.
    private func writeResponseBodies() {
        respondToDeferredRequests()
        // How many may have room that was not used yet.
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
                // Only the end of the stream tells the client that something is missing.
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

    private var isAtFileLimit: Bool {
        let files = responseBodies.lazy.filter(\.isFile)
        return files.count { !session.isBlocked($0.stream) } >= Self.maxOpenFiles.sent
            || files.count >= Self.maxOpenFiles.sent + Self.maxOpenFiles.paused
    }
}

// Requests.
extension HTTP2Connection {
    func respond(_ request: Request, _ checked: CompletedPasswordCheck? = nil) {
        var parser = RequestParser(loop.settings.requestLimits)
        let text = request.http1Head
        switch parser.parse(text.readableBytesUInt8Span) {
        case .incomplete: reset(request.stream, .protocolError)
        case .rejected(let rejection):
            let response = loop.responder.respond(to: rejection, in: text.readableBytesUInt8Span)
            loop.log(rejectionOf: client, response)
            send(response, on: request.stream)
        case .request(var head):
            // A body was promised, and none comes (RFC 9113 §8.1.1).
            if request.endStream, head.body != .none, head.body != .length(0) {
                return reset(request.stream, .protocolError)
            }
            if case .length(let length) = head.body { session.setContentLength(length, on: request.stream) }
            if !request.endStream, head.body == .none { head.body = .untilEndOfStream }
            if head.cameThroughProxy { (client.cameThroughProxy, client.isThisNode) = (true, false) }
            var effectiveClient = loop.settings.clientResolver.resolve(
                head, in: text.readableBytesUInt8Span, over: client)
            effectiveClient.completedPasswordCheck = checked
            let outcome = loop.responder.respond(to: head, in: text.readableBytesUInt8Span, for: effectiveClient)
            let entry = loop.makeAccessLogEntry(
                for: head, in: text.readableBytesUInt8Span, of: effectiveClient, isHTTP2: true)
            switch outcome {
            case .response(let response):
                if case .file = response.body, isAtFileLimit { return deferredRequests.append(request) }
                loop.recordRequest(
                    response, to: head, in: text.readableBytesUInt8Span, of: effectiveClient, since: request.arrival)
                loop.log(entry, response)
                send(response, on: request.stream)
            case .upload(let consumer): startUpload(consumer, head, request, entry)
            case .proxy(let proxyTarget):
                let log = ProxyLogRecord(entry: entry, arrival: request.arrival)
                startProxying(proxyTarget, head, in: text, of: effectiveClient, request, log)
            case .verifyPassword(let query): verifyPassword(query, request)
            }
        }
    }

    func send(_ response: Response, on stream: HTTP2StreamID) {
        loop.counters.countResponse(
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

    /// Ends one request; the others go on.
    func reset(_ stream: HTTP2StreamID, _ code: HTTP2ErrorCode) {
        session.reset(stream, code)
        discardStream(stream)
    }

    private func discardStream(_ stream: HTTP2StreamID) {
        uploads.removeValue(forKey: stream)?.receiver.cancel()
        cancelProxiedStream(stream)
        awaitingPassword[stream] = nil
        deferredRequests.removeAll { $0.stream == stream }
        responseBodies.removeAll { $0.stream == stream }
    }
}
