internal import NIOCore

/// One connection: bytes in, responses out, with nothing between it and the socket.
///
/// It reads only when all that was read is answered and the client takes its responses, so a client that does not read
/// holds no more memory than one full buffer. All responses to one read leave in one flush.
final class ConnectionHandler: ChannelInboundHandler, ServedConnection {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = IOData

    enum Phase {
        /// Requests are answered.
        case open
        /// The last response is on its way to the system.
        case closing
        /// All was sent; what the client still sends is dropped, so that it gets to read the last response.
        case lingering(since: NIODeadline, untilAcknowledged: Bool)
        case closed
    }

    let loop: EventLoopState
    var context: ChannelHandlerContext?
    var phase = Phase.open
    private var parser: RequestParser
    var input = ByteBuffer()
    /// How much of the last request's body is still to come.
    var bodyBytesToSkip: UInt64 = 0
    var isInputClosed = false
    let output: ResponseWriter
    let isSecure: Bool
    var responseCount: UInt64 = 0
    private(set) var isProcessingInput = false
    /// When the client last began to owe us something: a request's rest, or the next request.
    var waitingSince = NIODeadline.now()
    var hasPartialRequest = false
    var writeProgress = WriteProgress()
    /// What the client is sending, or waits for an answer to.
    var upload: UploadReceiver?
    /// What is logged of it in the end.
    var uploadLogEntry: AccessLogEntry?
    /// What an app is answering.
    var proxiedRequest: HTTP1ProxiedRequest?
    var forwardedHeaderCache = ForwardedHeaderCache()
    /// Whether a request's password is being compared, and what came of the last one.
    var isVerifyingPassword = false
    var completedPasswordCheck: CompletedPasswordCheck?
    /// Who is at the other end.
    var client = ClientInfo(address: nil)

    /// `isSecure`: what it reads and writes is encrypted on its way.
    init(_ loop: EventLoopState, isSecure: Bool = false) {
        self.loop = loop
        self.isSecure = isSecure
        output = ResponseWriter(isEncrypted: isSecure, reusableBuffer: loop.reusableBuffer)
        parser = RequestParser(loop.settings.requestLimits)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        // A secure one was there before this was known.
        guard isSecure else { return }
        client = ClientInfo(context.channel)
        client.isSecure = true
        context.read()
    }

    func channelActive(context: ChannelHandlerContext) {
        client = ClientInfo(context.channel)
        guard loop.register(self, of: client) else {
            phase = .closed
            context.close(promise: nil)
            return
        }
        context.read()
    }

    func channelInactive(context: ChannelHandlerContext) {
        phase = .closed
        cancelUpload()
        cancelProxiedRequest()
        self.context = nil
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
            // It sends no more, and may still read.
            case .lingering(_, untilAcknowledged: true): break
            case .closing, .closed: break
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    /// A broken connection is the network's daily bread, not an error of ours.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { close(context) }
}

// Requests.
extension ConnectionHandler {
    var isOpen: Bool { if case .open = phase { true } else { false } }

    /// Answers all that can be answered, sends it in one flush, and reads on if the client keeps up.
    func processInput(_ context: ChannelHandlerContext) {
        guard !isProcessingInput else { return }
        isProcessingInput = true
        defer { isProcessingInput = false }
        var needsInput = false
        while !needsInput, canRespond(context) {
            needsInput = respondToBufferedRequests(context)
            if isOpen { output.flush(context) }
        }
        // The next read can use the memory again.
        if input.readableBytes == 0 { input = ByteBuffer() }
        if isOpen, needsInput { readMoreOrClose(context) }
        if let upload { feedUpload(upload, context) }
        if let exchange = proxiedRequest?.exchange {
            forwardRequestBody(context)
            exchange.resumeReading()
        }
    }

    /// Whether the client may be answered now: it keeps up, and no file is on its way, of which there is one at a time.
    private func canRespond(_ context: ChannelHandlerContext) -> Bool {
        isOpen && proxiedRequest == nil && !output.isSendingFile && upload == nil && !isVerifyingPassword
            && context.channel.isWritable
    }

    /// Answers the requests in `input` until the client must take some of the responses. True if more input is needed.
    private func respondToBufferedRequests(_ context: ChannelHandlerContext) -> Bool {
        while canRespond(context) {
            let skipped = Int(min(bodyBytesToSkip, UInt64(input.readableBytes)))
            input.moveReaderIndex(forwardBy: skipped)
            bodyBytesToSkip -= UInt64(skipped)
            guard bodyBytesToSkip == 0, input.readableBytes > 0 else { return true }
            // A copy of the reference: the bytes must not change while they are read.
            let bytes = input
            switch parser.parse(bytes.readableBytesUInt8Span) {
            case .incomplete: return true
            case .rejected(let rejection): reject(rejection, in: bytes, context)
            case .request(let head):
                let arrival = NIODeadline.now()
                hasPartialRequest = false
                // Whoever passes one request on does so with all of a connection.
                if head.cameThroughProxy { (client.cameThroughProxy, client.isThisNode) = (true, false) }
                var requester = loop.settings.clientResolver.resolve(
                    head, in: bytes.readableBytesUInt8Span, over: client)
                requester.completedPasswordCheck = completedPasswordCheck
                completedPasswordCheck = nil
                let decision = loop.responder.respond(to: head, in: bytes.readableBytesUInt8Span, for: requester)
                if case .verifyPassword(let check) = decision {
                    verifyPassword(check, context)
                    return false
                }
                let entry = loop.makeAccessLogEntry(for: head, in: bytes.readableBytesUInt8Span, of: requester)
                input.moveReaderIndex(forwardBy: head.length)
                switch decision {
                case .response(let response):
                    loop.recordRequest(
                        response, to: head, in: bytes.readableBytesUInt8Span, of: requester, since: arrival)
                    loop.log(entry, response)
                    send(response, to: head, context)
                case .upload(let consumer):
                    uploadLogEntry = entry
                    startUpload(consumer, head, context)
                case .proxy(let target):
                    startProxying(
                        target, head, in: bytes, of: requester, ProxyLogRecord(entry: entry, arrival: arrival), context)
                case .verifyPassword: break
                }
            }
        }
        return false
    }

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

    /// Whether the body can be passed over to reach the next request; notes how much that is.
    private func prepareToSkipBody(_ head: RequestHead) -> Bool {
        switch head.body {
        case .none: return true
        case .chunked, .untilEndOfStream: return false
        case .length(let length):
            // A client that waits for 100 may send the body or leave it: no one knows where the next request begins.
            guard length <= loop.settings.maxSkippedBodySize, !head.expectsContinue else { return false }
            bodyBytesToSkip = length
            return true
        }
    }

    /// `bytes` begin with what is refused; nil for the rest of the input.
    func reject(_ rejection: RequestRejection, in bytes: ByteBuffer? = nil, _ context: ChannelHandlerContext) {
        let bytes = bytes ?? input
        let response = loop.responder.respond(to: rejection, in: bytes.readableBytesUInt8Span)
        loop.log(rejectionOf: client, response)
        writeResponse(response, "Connection: close\r\n", context)
        closeAfterWriting(context, lingers: true)
    }

    func writeResponse(_ response: Response, _ connectionHeader: StaticString?, _ context: ChannelHandlerContext) {
        responseCount &+= 1
        loop.counters.countResponse(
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

    /// All input is answered: asks for more, or ends if there will be none.
    private func readMoreOrClose(_ context: ChannelHandlerContext) {
        guard !isInputClosed else { return closeAfterWriting(context, lingers: false) }
        if loop.isClosing, isBetweenRequests, responseCount > 0 { return closeAfterWriting(context, lingers: false) }
        let isPartial = !isBetweenRequests
        if !isPartial || !hasPartialRequest { waitingSince = .now() }
        hasPartialRequest = isPartial
        context.read()
    }

    var isBetweenRequests: Bool {
        !parser.hasPartialHead && bodyBytesToSkip == 0 && input.readableBytes == 0 && upload == nil
            && proxiedRequest == nil
    }
}
