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
        case ending
        /// All was sent; what the client still sends is dropped, so that it gets to read the last response.
        case lingering(since: NIODeadline, onlyUntilTaken: Bool)
        case closed
    }

    let loop: LoopState
    var context: ChannelHandlerContext?
    var phase = Phase.open
    private var parser: RequestParser
    var input = ByteBuffer()
    /// How much of the last request's body is still to come.
    var bodyLeft: UInt64 = 0
    var inputEnded = false
    let output: ConnectionOutput
    let isSecure: Bool
    var responses: UInt64 = 0
    private(set) var isAdvancing = false
    /// When the client last began to owe us something: a request's rest, or the next request.
    var waitingSince = NIODeadline.now()
    var isInsideRequest = false
    var progress = WriteProgress()
    /// What the client is sending, or waits for an answer to.
    var upload: UploadReceiver?
    /// What is logged of it in the end.
    var uploadEntry: AccessEntry?
    /// What an app is answering.
    var app: AppRequestUnderWay?
    var visitorLines = VisitorLines()
    /// Whether a request's password is being compared, and what came of the last one.
    var isAsking = false
    var checked: CheckedPassword?
    /// Who is at the other end.
    var visitor = Visitor(address: nil)

    /// `isSecure`: what it reads and writes is encrypted on its way.
    init(_ loop: LoopState, isSecure: Bool = false) {
        self.loop = loop
        self.isSecure = isSecure
        output = ConnectionOutput(isEncrypted: isSecure, spare: loop.spare)
        parser = RequestParser(loop.settings.requests)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        // A secure one was there before this was known.
        guard isSecure else { return }
        visitor = Visitor(context.channel)
        visitor.isSecure = true
        context.read()
    }

    func channelActive(context: ChannelHandlerContext) {
        visitor = Visitor(context.channel)
        guard loop.add(self, of: visitor) else {
            phase = .closed
            context.close(promise: nil)
            return
        }
        context.read()
    }

    func channelInactive(context: ChannelHandlerContext) {
        phase = .closed
        endUpload()
        endApp()
        self.context = nil
        loop.remove(self)
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .open = phase else { return }
        var buffer = unwrapInboundIn(data)
        if input.readableBytes == 0 { input = buffer } else { input.writeBuffer(&buffer) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        switch phase {
        case .open: advance(context)
        case .lingering: context.read()
        case .ending, .closed: break
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if case .open = phase, context.channel.isWritable { advance(context) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .some(.inputClosed) = event as? ChannelEvent {
            inputEnded = true
            switch phase {
            case .open: advance(context)
            case .lingering(_, onlyUntilTaken: false): close(context)
            // It sends no more, and may still read.
            case .lingering(_, onlyUntilTaken: true): break
            case .ending, .closed: break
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
    func advance(_ context: ChannelHandlerContext) {
        guard !isAdvancing else { return }
        isAdvancing = true
        defer { isAdvancing = false }
        var needsInput = false
        while !needsInput, canAnswer(context) {
            needsInput = answerInput(context)
            if isOpen { output.flush(context) }
        }
        // The next read can use the memory again.
        if input.readableBytes == 0 { input = ByteBuffer() }
        if isOpen, needsInput { awaitInput(context) }
        if let upload { receive(upload, context) }
        if let exchange = app?.exchange {
            feedApp(context)
            exchange.goOn()
        }
    }

    /// Whether the client may be answered now: it keeps up, and no file is on its way, of which there is one at a time.
    private func canAnswer(_ context: ChannelHandlerContext) -> Bool {
        isOpen && app == nil && !output.isSendingFile && upload == nil && !isAsking && context.channel.isWritable
    }

    /// Answers the requests in `input` until the client must take some of the responses. True if more input is needed.
    private func answerInput(_ context: ChannelHandlerContext) -> Bool {
        while canAnswer(context) {
            let skipped = Int(min(bodyLeft, UInt64(input.readableBytes)))
            input.moveReaderIndex(forwardBy: skipped)
            bodyLeft -= UInt64(skipped)
            guard bodyLeft == 0, input.readableBytes > 0 else { return true }
            // A copy of the reference: the bytes must not change while they are read.
            let bytes = input
            switch parser.parse(bytes.readableBytesUInt8Span) {
            case .incomplete: return true
            case .refused(let refusal): refuse(refusal, in: bytes, context)
            case .request(let head):
                let arrival = NIODeadline.now()
                isInsideRequest = false
                // Whoever passes one request on does so with all of a connection.
                if head.cameThroughProxy { (visitor.cameThroughProxy, visitor.isThisNode) = (true, false) }
                var asking = loop.settings.forwarding.visitor(head, in: bytes.readableBytesUInt8Span, over: visitor)
                asking.checked = checked
                checked = nil
                let answer = loop.responder.respond(to: head, in: bytes.readableBytesUInt8Span, for: asking)
                if case .password(let question) = answer {
                    ask(question, context)
                    return false
                }
                let entry = loop.entry(for: head, in: bytes.readableBytesUInt8Span, of: asking)
                input.moveReaderIndex(forwardBy: head.length)
                switch answer {
                case .response(let response):
                    loop.count(response, to: head, in: bytes.readableBytesUInt8Span, of: asking, since: arrival)
                    loop.log(entry, response)
                    send(response, to: head, context)
                case .upload(let take):
                    uploadEntry = entry
                    begin(take, head, context)
                case .app(let errand):
                    begin(errand, head, in: bytes, of: asking, AppLog(entry: entry, arrival: arrival), context)
                case .password: break
                }
            }
        }
        return false
    }

    func send(_ response: Response, to head: RequestHead, _ context: ChannelHandlerContext) {
        let canSkipBody = canSkip(head)
        let keepsAlive = head.keepAlive && canSkipBody && !loop.isClosing
        var line: StaticString?
        if !keepsAlive {
            line = "Connection: close\r\n"
        } else if head.minorVersion == 0 {
            line = "Connection: keep-alive\r\n"
        }
        add(response, line, context)
        if !keepsAlive { end(context, lingers: !canSkipBody || input.readableBytes > 0 || bodyLeft > 0) }
    }

    /// Whether the body can be passed over to reach the next request; notes how much that is.
    private func canSkip(_ head: RequestHead) -> Bool {
        switch head.body {
        case .none: return true
        case .chunked, .untilEnd: return false
        case .length(let length):
            // A client that waits for 100 may send the body or leave it: no one knows where the next request begins.
            guard length <= loop.settings.drainedBody, !head.expectsContinue else { return false }
            bodyLeft = length
            return true
        }
    }

    /// `bytes` begin with what is refused; nil for the rest of the input.
    func refuse(_ refusal: Refusal, in bytes: ByteBuffer? = nil, _ context: ChannelHandlerContext) {
        let bytes = bytes ?? input
        let response = loop.responder.respond(to: refusal, in: bytes.readableBytesUInt8Span)
        loop.log(refusalOf: visitor, response)
        add(response, "Connection: close\r\n", context)
        end(context, lingers: true)
    }

    func add(_ response: Response, _ connection: StaticString?, _ context: ChannelHandlerContext) {
        responses &+= 1
        loop.counters.countResponse(
            response.head.status.rawValue, bytes: response.head.bytes.readableBytes + response.bodySize,
            over: isSecure ? .https : .http, isOwn: visitor.isThisNode)
        let file = output.add(
            response, common: loop.commonLines(isSecure: isSecure && !response.head.tellsOfHTTPS),
            connection: connection, to: context)
        guard let file else { return }
        file.assumeIsolated().whenComplete { result in
            self.output.fileEnded(context.channel)
            if case (.success, .open) = (result, self.phase) { self.advance(context) }
        }
    }

    /// All input is answered: asks for more, or ends if there will be none.
    private func awaitInput(_ context: ChannelHandlerContext) {
        guard !inputEnded else { return end(context, lingers: false) }
        if loop.isClosing, isBetweenRequests, responses > 0 { return end(context, lingers: false) }
        let isInside = !isBetweenRequests
        if !isInside || !isInsideRequest { waitingSince = .now() }
        isInsideRequest = isInside
        context.read()
    }

    var isBetweenRequests: Bool {
        !parser.hasBegun && bodyLeft == 0 && input.readableBytes == 0 && upload == nil && app == nil
    }
}
