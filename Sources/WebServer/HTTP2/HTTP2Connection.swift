internal import NIOCore

/// One connection that speaks HTTP/2: what its ``HTTP2Session`` says is asked for gets its answer.
final class HTTP2Connection: ChannelInboundHandler, ServedConnection {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// A request whose body somebody takes.
    struct Taken {
        let upload: UploadReceiver
        /// What is logged of it in the end.
        let entry: AccessEntry?
        /// What has come and is not with whoever takes it.
        var input = ByteBuffer()
    }

    /// A request, and whether all of it is here.
    struct Request {
        let stream: HTTP2StreamID
        let text: ByteBuffer
        let isWhole: Bool
        var arrival = NIODeadline.now()
    }

    enum Phase {
        case open
        /// The client has been asked to go elsewhere with new requests.
        case leaving
        case ending
    }

    let loop: LoopState
    var context: ChannelHandlerContext?
    var session: HTTP2Session
    private var input = ByteBuffer()
    private var receiveBudget = HTTP2ReceiveBudget()
    private(set) var visitor = Visitor(address: nil)
    var phase = Phase.open
    private var isAdvancing = false
    /// Whether it is the turn of the others for a moment.
    private var isResting = false

    var uploads: [HTTP2StreamID: Taken] = [:]
    /// What apps are answering.
    var apps: [HTTP2StreamID: HTTP2AppStream] = [:]
    var visitorLines = VisitorLines()
    /// Requests whose password is being compared, with what has come of their bodies meanwhile.
    var asking: [HTTP2StreamID: (content: ByteBuffer, isLast: Bool)] = [:]
    /// Responses whose bodies are on their way, the next one first.
    var bodies: [HTTP2Body] = []
    /// Requests that wait until a file has been sent: each takes a descriptor.
    var waiting: [Request] = []

    /// When the client last asked for something, sent something or took something.
    var lastProgress = NIODeadline.now()
    /// How much more the client has agreed to take since then.
    private var windowGiven = 0
    var progress = WriteProgress()
    /// How many bytes were handed to the channel.
    var written: UInt64 = 0

    /// So many files are sent at once, and so many more may be open whose streams the client has paused, as browsers do with videos.
    private static let mostFiles = (sent: 16, paused: 48)
    /// So much is made before the channel gets it.
    private static let gathered = 32 << 10

    init(_ loop: LoopState) {
        self.loop = loop
        session = HTTP2Session(HTTP2Session.Limits(head: loop.settings.requests.head))
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        visitor = Visitor(context.channel)
        visitor.isSecure = true
        advance()
    }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelInactive(context: ChannelHandlerContext) {
        endUploads()
        endApps()
        receiveBudget = HTTP2ReceiveBudget()
        self.context = nil
        loop.remove(self)
        context.fireChannelInactive()
    }

    /// A broken connection is the network's daily bread, not an error of ours.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .some(.inputClosed) = event as? ChannelEvent {
            // Nothing more comes, and what is asked for may still be taken.
            for (stream, taken) in uploads where !taken.upload.inputHasEnded {
                taken.upload.breakOff()
                uploads[stream] = nil
            }
            leave()
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if input.readableBytes == 0 { input = bytes } else { input.writeBuffer(&bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) { advance() }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        // Not at once: this may come from within a write, which would then go on and on.
        if context.channel.isWritable { context.eventLoop.assumeIsolated().execute { self.advance() } }
        context.fireChannelWritabilityChanged()
    }

    /// Does all that can be done now, and reads on if the client keeps up.
    func advance() {
        guard !isAdvancing, !isResting, let context else { return }
        isAdvancing = true
        defer { isAdvancing = false }
        var needsInput = false
        if session.output.capacity == 0 { session.output = loop.spare.take() }
        let end = NIODeadline.now() + Turn.longest
        while context.channel.isWritable, phase != .ending {
            while !needsInput, session.output.readableBytes < Self.gathered, .now() < end {
                if let event = session.next(&input) { take(event) } else { needsInput = true }
            }
            addBodies()
            updateReceiveWindow()
            let isDone = needsInput && session.output.readableBytes < Self.gathered
            flush(context)
            if isDone { break }
            if .now() >= end {
                isResting = true
                Turn.goOnLater(on: context.eventLoop) {
                    self.isResting = false
                    self.advance()
                }
                return
            }
        }
        if session.output.readableBytes == 0 { loop.spare.giveBack(&session.output) }
        if input.readableBytes == 0 { input = ByteBuffer() }
        if session.hasFailed { return close(context) }
        endIfDone(context)
        if needsInput, phase != .ending, context.channel.isWritable { context.read() }
    }

    /// Whether a receive window may have to be opened, or memory returned.
    var isReceiving: Bool {
        session.window.in < HTTP2ReceiveBudget.initialWindow || !receiveBudget.isMinimal
            || session.streams.contains(where: \.expectsBody)
    }

    /// Reopens the windows as apps and uploads take the request bodies.
    private func updateReceiveWindow() {
        guard isReceiving else { return }
        receiveBudget.update(&session, total: bufferedRequestBytes, pool: loop.settings.requestBodies) { stream in
            if let app = apps[stream] {
                return .init(waiting: app.input.readableBytes, unsent: app.exchange.unsentBytes)
            }
            return .init(waiting: (uploads[stream]?.input ?? asking[stream]?.content)?.readableBytes ?? 0)
        }
    }

    private func flush(_ context: ChannelHandlerContext) {
        guard session.output.readableBytes > 0 else { return }
        written += UInt64(session.output.readableBytes)
        context.writeAndFlush(wrapOutboundOut(session.output), promise: nil)
        loop.spare.giveBack(&session.output)
    }

    private func take(_ event: HTTP2Session.Event) {
        switch event {
        case .request(let stream, let headers, let isWhole):
            lastProgress = .now()
            guard let text = HTTP2RequestText.write(headers) else { return reset(stream, .protocolError) }
            answer(Request(stream: stream, text: text, isWhole: isWhole, arrival: lastProgress))
            if loop.isClosing { leave() }
        case .content(let stream, let content, let isLast):
            lastProgress = .now()
            receive(content, isLast, stream)
        case .ended(let stream): forget(stream)
        case .room(let count):
            // A byte now and then is no progress.
            windowGiven += count
            if windowGiven >= WriteProgress.least { (windowGiven, lastProgress) = (0, .now()) }
        case .leaves: leave()
        }
    }

    /// Adds what clients may have of the bodies, a frame of each in turn.
    private func addBodies() {
        answerWaiting()
        // How many may have room that was not used yet.
        var left = bodies.count
        while left > 0, session.output.readableBytes < Self.gathered {
            var body = bodies.removeFirst()
            let room = session.room(on: body.stream)
            guard room > 0 else {
                bodies.append(body)
                left -= 1
                continue
            }
            if let piece = body.next(atMost: room) {
                session.send(piece, on: body.stream, isLast: body.isSent)
                if body.isSent { lastProgress = .now() } else { bodies.append(body) }
            } else {
                // Only the end of the stream tells the client that something is missing.
                reset(body.stream, .internalError)
            }
            answerWaiting()
            left = bodies.count
        }
        addAppContent(upTo: Self.gathered)
    }

    private func answerWaiting() {
        while !waiting.isEmpty, !hasMostFiles { answer(waiting.removeFirst()) }
    }

    private var hasMostFiles: Bool {
        let files = bodies.lazy.filter(\.isFile)
        return files.count { !session.isPaused($0.stream) } >= Self.mostFiles.sent
            || files.count >= Self.mostFiles.sent + Self.mostFiles.paused
    }
}

// Requests.
extension HTTP2Connection {
    func answer(_ request: Request, _ checked: CheckedPassword? = nil) {
        var parser = RequestParser(loop.settings.requests)
        let text = request.text
        switch parser.parse(text.readableBytesUInt8Span) {
        case .incomplete: reset(request.stream, .protocolError)
        case .refused(let refusal):
            let response = loop.responder.respond(to: refusal, in: text.readableBytesUInt8Span)
            loop.log(refusalOf: visitor, response)
            send(response, on: request.stream)
        case .request(var head):
            // A body was promised, and none comes (RFC 9113 §8.1.1).
            if request.isWhole, head.body != .none, head.body != .length(0) {
                return reset(request.stream, .protocolError)
            }
            if case .length(let length) = head.body { session.promise(length, on: request.stream) }
            if !request.isWhole, head.body == .none { head.body = .untilEnd }
            if head.cameThroughProxy { (visitor.cameThroughProxy, visitor.isThisNode) = (true, false) }
            var asking = loop.settings.forwarding.visitor(head, in: text.readableBytesUInt8Span, over: visitor)
            asking.checked = checked
            let answer = loop.responder.respond(to: head, in: text.readableBytesUInt8Span, for: asking)
            let entry = loop.entry(for: head, in: text.readableBytesUInt8Span, of: asking, isHTTP2: true)
            switch answer {
            case .response(let response):
                if case .file = response.body, hasMostFiles { return waiting.append(request) }
                loop.count(response, to: head, in: text.readableBytesUInt8Span, of: asking, since: request.arrival)
                loop.log(entry, response)
                send(response, on: request.stream)
            case .upload(let take): begin(take, head, request, entry)
            case .app(let errand):
                let log = AppLog(entry: entry, arrival: request.arrival)
                begin(errand, head, in: text, of: asking, request, log)
            case .password(let question): ask(question, request)
            }
        }
    }

    func send(_ response: Response, on stream: HTTP2StreamID) {
        loop.counters.countResponse(
            response.head.status.rawValue, bytes: response.head.bytes.readableBytes + response.bodySize, over: .http2,
            isOwn: visitor.isThisNode)
        let size = response.bodySize
        session.send(
            (response.head.fields, loop.commonFields(but: response.head.tellsOfHTTPS)), on: stream, isWhole: size == 0)
        if case .memory(let body) = response.body, size > 0, size <= session.room(on: stream) {
            session.send(body, on: stream, isLast: true)
        } else if size > 0 {
            bodies.append(HTTP2Body(response, on: stream))
        }
    }

    /// Ends one request; the others go on.
    func reset(_ stream: HTTP2StreamID, _ code: HTTP2Code) {
        session.reset(stream, code)
        forget(stream)
    }

    private func forget(_ stream: HTTP2StreamID) {
        uploads.removeValue(forKey: stream)?.upload.breakOff()
        endApp(stream)
        asking[stream] = nil
        waiting.removeAll { $0.stream == stream }
        bodies.removeAll { $0.stream == stream }
    }
}
