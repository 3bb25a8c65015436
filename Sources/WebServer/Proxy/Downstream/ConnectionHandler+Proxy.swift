internal import NIOCore

/// A request that an app is answering, as the visitor's connection sees it. It is looked at often, and too large to be copied each time.
final class AppRequestUnderWay {
    let exchange: AppExchange
    /// The digit after `HTTP/1.`, and whether the visitor wants to ask for more over the same connection.
    let minorVersion: UInt8
    let wantsMore: Bool
    var log: AppLog
    /// Finds the request's body in what comes.
    var reader: BodyReader
    /// Whether the visitor has yet to be told to send it.
    var owesContinue: Bool
    /// Whether the answer goes out in chunks.
    var isChunked = false
    /// Whether the connection stays open after the answer.
    var keepsAlive = false
    /// Whether it is known how long the answer is.
    var hasEnd = true

    init(_ exchange: AppExchange, _ head: RequestHead, _ log: AppLog) {
        (self.exchange, self.log, reader) = (exchange, log, BodyReader(head.body))
        (minorVersion, wantsMore) = (head.minorVersion, head.keepAlive)
        owesContinue = head.expectsContinue && head.minorVersion > 0
    }
}

/// What is noted of a request once an app has answered it.
struct AppLog {
    let entry: AccessEntry?
    let arrival: NIODeadline
    var status: UInt16 = 0
    /// How many bytes of content the answer has so far.
    var bytes = 0
}

// Requests that an app answers.
extension ConnectionHandler: AppVisitor {
    func begin(
        _ errand: AppErrand, _ head: RequestHead, in bytes: ByteBuffer, of asking: Visitor, _ log: AppLog,
        _ context: ChannelHandlerContext
    ) {
        let introduction = visitorLines.lines(
            for: head, in: bytes.readableBytesUInt8Span, of: asking, at: context.channel.localAddress?.port)
        let request = AppRequest(
            head, in: bytes.readableBytesUInt8Span, of: asking, introduction: introduction, for: errand)
        let exchange = AppExchange(
            request, for: errand.app, of: loop.settings.apps, over: loop.appConnections, to: self, arrival: log.arrival)
        app = AppRequestUnderWay(exchange, head, log)
        waitingSince = .now()
        exchange.start()
    }

    /// The visitor is gone, or nobody waits for the app any more.
    func endApp() {
        guard let ended = app else { return }
        if ended.log.status > 0 { _ = noteEnd() }
        app = nil
        ended.exchange.cancel()
    }

    /// How long a visitor that sends no more is taken to read on, when nothing comes: it may have left.
    private static let absence = TimeAmount.seconds(5)

    func checkDeadlines(
        of app: AppRequestUnderWay, _ now: NIODeadline, waited: TimeAmount, _ context: ChannelHandlerContext
    ) {
        if app.exchange.isAwaitingRequest, waited > loop.settings.deadlines.upload {
            loop.counters.countTimeout()
            refuseRest(.timeout, context)
        } else if inputEnded, !app.hasEnd, app.exchange.isQuiet(for: Self.absence, at: now) {
            close(context)
        } else {
            app.exchange.checkDeadlines(now)
        }
    }

    /// The request's body is no good. Once the answer has begun, only the end of the connection can say so.
    private func refuseRest(_ refusal: Refusal, _ context: ChannelHandlerContext) {
        let hasAnswer = app?.exchange.hasAnswer ?? false
        endApp()
        if hasAnswer { close(context) } else { refuse(refusal, context) }
    }

    /// Hands on what has come of the request's body, or of another protocol, and reads on when the app has taken it.
    func feedApp(_ context: ChannelHandlerContext) {
        guard isOpen, let exchange = app?.exchange, exchange.hasRoom else { return }
        if exchange.isOpen {
            if input.readableBytes > 0 { exchange.send(input) }
            input = ByteBuffer()
            exchange.flushRequest()
            return inputEnded ? close(context) : context.read()
        }
        if exchange.hasWholeRequest {
            // The system tells of a visitor that leaves only to those who read. What it sends may wait here.
            if input.readableBytes == 0, !inputEnded { context.read() }
            return
        }
        if app?.owesContinue == true, input.readableBytes == 0 {
            output.addContinue()
            output.flush(context)
        }
        app?.owesContinue = false
        while app?.exchange === exchange, !exchange.hasWholeRequest {
            // A copy of the reference: the bytes must not change while they are read.
            let bytes = input
            switch app?.reader.read(bytes.readableBytesUInt8Span) {
            case .content(let range):
                input.moveReaderIndex(forwardBy: range.lowerBound)
                if let content = input.readSlice(length: range.count) { exchange.send(content) }
            case .ended(let count):
                input.moveReaderIndex(forwardBy: count)
                exchange.endRequest()
            case .incomplete:
                input = ByteBuffer()
                exchange.flushRequest()
                if inputEnded { return close(context) }
                waitingSince = .now()
                return context.read()
            case .refused:
                refuseRest(.badRequest(.body), context)
            case nil: return
            }
        }
    }

    func goOn(_ exchange: AppExchange) { if let context { feedApp(context) } }

    func canTakeMore(of exchange: AppExchange) -> Bool { isOpen && context?.channel.isWritable == true }

    func take(_ head: AppAnswerHead, of exchange: AppExchange) {
        guard let context, let app else { return }
        let hasLength = head.body != .chunked && head.body != .untilEnd
        app.isChunked = !hasLength && app.minorVersion > 0
        app.keepsAlive = !exchange.isOpen && staysOpen(after: app) && (hasLength || app.isChunked)
        app.hasEnd = hasLength && !exchange.isOpen
        app.log.status = head.status
        noteBeginning(app.log)
        output.add(to: context) { text in
            text.writeImmutableBuffer(head.lines)
            text.writeImmutableBuffer(loop.commonLines(isSecure: isSecure))
            if exchange.isOpen {
                text.writeString("Connection: Upgrade\r\nUpgrade: \(head.upgrade ?? "")\r\n")
            } else {
                if app.isChunked { text.writeStaticString("Transfer-Encoding: chunked\r\n") }
                if let line = connectionLine(app) { text.writeStaticString(line) }
            }
            text.writeStaticString("\r\n")
        }
        guard exchange.isOpen else { return }
        output.flush(context)
        feedApp(context)
    }

    private func staysOpen(after app: AppRequestUnderWay) -> Bool {
        // What is left of the request would be taken for the next one.
        app.wantsMore && app.exchange.hasWholeRequest && !loop.isClosing
    }

    private func connectionLine(_ app: AppRequestUnderWay) -> StaticString? {
        guard app.keepsAlive else { return "Connection: close\r\n" }
        return app.minorVersion == 0 ? "Connection: keep-alive\r\n" : nil
    }

    private func noteBeginning(_ log: AppLog) {
        responses &+= 1
        if !visitor.isThisNode { loop.counters.latencies.count(.now() - log.arrival) }
    }

    func take(_ content: ByteBuffer, of exchange: AppExchange) {
        guard let context, let isChunked = app?.isChunked else { return }
        app?.log.bytes += content.readableBytes
        if isChunked { output.add(to: context) { $0.writeString(String(content.readableBytes, radix: 16) + "\r\n") } }
        output.add(content, to: context)
        if isChunked { output.add(to: context) { $0.writeStaticString("\r\n") } }
    }

    func flush(_ exchange: AppExchange) { if let context, isOpen { output.flush(context) } }

    func end(_ exchange: AppExchange) {
        guard let context, let ended = noteEnd() else { return }
        if ended.isChunked { output.add(to: context) { $0.writeStaticString("0\r\n\r\n") } }
        goOn(after: ended, context)
    }

    private func goOn(after ended: AppRequestUnderWay, _ context: ChannelHandlerContext) {
        guard ended.keepsAlive else {
            return end(context, lingers: !ended.exchange.hasWholeRequest || input.readableBytes > 0)
        }
        // A next request that is here already may end the connection, and a large answer would seem to fill it.
        let canWait = input.readableBytes == 0 && ended.log.bytes < ConnectionOutput.gathered
        output.flush(context, in: canWait ? loop.appConnections.flushes : nil)
        guard isAdvancing else { return advance(context) }
        // It has looked at the input already.
        context.eventLoop.assumeIsolated().execute { if self.isOpen { self.advance(context) } }
    }

    private func noteEnd() -> AppRequestUnderWay? {
        guard let ended = app else { return nil }
        app = nil
        loop.counters.countResponse(
            ended.log.status, bytes: ended.log.bytes, over: isSecure ? .https : .http, isOwn: visitor.isThisNode)
        loop.log(ended.log.entry, status: ended.log.status, bytes: ended.log.bytes)
        return ended
    }

    /// Only the end of the connection tells the visitor that something is missing.
    func breakOff(_ exchange: AppExchange) {
        guard let context, noteEnd() != nil else { return }
        end(context, lingers: false)
    }

    func fail(_ exchange: AppExchange, _ failure: AppFailure) {
        guard let context, let ended = app else { return }
        app = nil
        ended.keepsAlive = staysOpen(after: ended)
        var response = loop.responder.respond(to: failure, of: exchange.app.route)
        if exchange.request.isHead { response = response.withoutBody }
        loop.log(ended.log.entry, response)
        if !visitor.isThisNode { loop.counters.latencies.count(.now() - ended.log.arrival) }
        add(response, connectionLine(ended), context)
        goOn(after: ended, context)
    }
}
