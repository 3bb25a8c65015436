internal import NIOCore

/// A stream whose request an app is answering.
struct HTTP2AppStream {
    let exchange: AppExchange
    var log: AppLog
    /// What has come of the request's body and the app has not taken.
    var input = ByteBuffer()
    var hasAllInput: Bool
    /// What has come of the answer's body and is not on its way.
    var content = ByteBuffer()
    var hasAllContent = false
    /// When the visitor last took some of it, and when it last sent some of its own.
    var lastTaken = NIODeadline.now()
    var lastSent = NIODeadline.now()

    /// So much of an answer waits here at most, and one read more.
    static let room = 64 << 10
}

// Requests that an app answers.
extension HTTP2Connection: AppVisitor {
    func begin(
        _ errand: AppErrand, _ head: RequestHead, in text: ByteBuffer, of asking: Visitor, _ request: Request,
        _ log: AppLog
    ) {
        let introduction = visitorLines.lines(
            for: head, in: text.readableBytesUInt8Span, of: asking, at: context?.channel.localAddress?.port)
        let appRequest = AppRequest(
            head, in: text.readableBytesUInt8Span, of: asking, introduction: introduction, for: errand)
        let exchange = AppExchange(
            appRequest, for: errand.app, of: loop.settings.apps, over: loop.appConnections, to: self,
            stream: request.stream,
            arrival: log.arrival)
        self.apps[request.stream] = HTTP2AppStream(exchange: exchange, log: log, hasAllInput: request.isWhole)
        if head.expectsContinue { session.send((Self.continuation, ByteBuffer()), on: request.stream, isWhole: false) }
        exchange.start()
    }

    func endApps() {
        for stream in Array(apps.keys) { endApp(stream) }
    }

    /// Nobody waits for the answer any more.
    func endApp(_ stream: HTTP2StreamID) {
        guard let ended = apps.removeValue(forKey: stream) else { return }
        if ended.log.status > 0 { note(ended.log) }
        ended.exchange.cancel()
    }

    private func note(_ log: AppLog) {
        loop.counters.countResponse(log.status, bytes: log.bytes, over: .http2, isOwn: visitor.isThisNode)
        loop.log(log.entry, status: log.status, bytes: log.bytes)
    }

    func checkApps(_ now: NIODeadline) {
        for (stream, app) in apps {
            app.exchange.checkDeadlines(now)
            let isPaused = app.content.readableBytes > 0 && session.isPaused(stream)
            let takesNothing = isPaused && now - app.lastTaken > loop.settings.deadlines.write
            // The client can't send while other streams fill the connection's window.
            if session.window.in == 0 { apps[stream]?.lastSent = now }
            let isOwed =
                app.exchange.isAwaitingRequest && session.window.in > 0
                && now - app.lastSent > loop.settings.deadlines.upload
            guard takesNothing || isOwed else { continue }
            loop.counters.countTimeout()
            reset(stream, .cancel)
            advance()
        }
    }

    func receiveForApp(_ content: ByteBuffer, _ isLast: Bool, _ stream: HTTP2StreamID) {
        apps[stream]?.input.writeImmutableBuffer(content)
        apps[stream]?.lastSent = .now()
        if isLast { apps[stream]?.hasAllInput = true }
        if let exchange = apps[stream]?.exchange { feed(exchange) }
    }

    /// Hands on what has come of the request's body.
    private func feed(_ exchange: AppExchange) {
        guard let app = apps[exchange.stream], exchange.isAwaitingRequest else { return }
        if app.input.readableBytes > 0 {
            apps[exchange.stream]?.input = ByteBuffer()
            exchange.send(app.input)
        }
        if app.hasAllInput { exchange.endRequest() } else { exchange.flushRequest() }
    }

    func goOn(_ exchange: AppExchange) {
        feed(exchange)
        advance()
    }

    func canTakeMore(of exchange: AppExchange) -> Bool {
        (apps[exchange.stream]?.content.readableBytes ?? .max) < HTTP2AppStream.room
    }

    func take(_ head: AppAnswerHead, of exchange: AppExchange) {
        guard let log = apps[exchange.stream]?.log else { return }
        apps[exchange.stream]?.log.status = head.status
        lastProgress = .now()
        if !visitor.isThisNode { loop.counters.latencies.count(.now() - log.arrival) }
        session.send(
            (HTTP2Fields.encode(head.status, head.fields), loop.commonFields()),
            on: exchange.stream, isWhole: false)
    }

    func take(_ content: ByteBuffer, of exchange: AppExchange) {
        apps[exchange.stream]?.log.bytes += content.readableBytes
        // Else it grows by all that was ever sent.
        apps[exchange.stream]?.content.discardReadBytes()
        apps[exchange.stream]?.content.writeImmutableBuffer(content)
    }

    func flush(_ exchange: AppExchange) { advance() }

    func end(_ exchange: AppExchange) {
        apps[exchange.stream]?.hasAllContent = true
        advance()
    }

    func breakOff(_ exchange: AppExchange) {
        reset(exchange.stream, .internalError)
        advance()
    }

    func fail(_ exchange: AppExchange, _ failure: AppFailure) {
        guard let ended = apps.removeValue(forKey: exchange.stream) else { return }
        var response = loop.responder.respond(to: failure, of: exchange.app.route)
        if exchange.request.isHead { response = response.withoutBody }
        loop.log(ended.log.entry, response)
        send(response, on: exchange.stream)
        advance()
    }

    /// Adds what clients may have of apps' answers, a frame of each in turn.
    func addAppContent(upTo limit: Int) {
        var hasAdded = true
        while hasAdded, session.output.readableBytes < limit {
            hasAdded = false
            for stream in apps.keys where add(stream) { hasAdded = true }
        }
    }

    /// False if nothing could be added.
    private func add(_ stream: HTTP2StreamID) -> Bool {
        guard var app = apps[stream] else { return false }
        let wasFull = app.content.readableBytes >= HTTP2AppStream.room
        let size = min(app.content.readableBytes, session.room(on: stream))
        let isLast = app.hasAllContent && size == app.content.readableBytes
        guard size > 0 || isLast, let piece = app.content.readSlice(length: size) else { return false }
        app.lastTaken = .now()
        if app.content.readableBytes == 0 { app.content = ByteBuffer() }
        session.send(piece, on: stream, isLast: isLast)
        apps[stream] = isLast ? nil : app
        if isLast {
            note(app.log)
        } else if wasFull, app.content.readableBytes < HTTP2AppStream.room {
            app.exchange.goOn()
        }
        return true
    }
}
