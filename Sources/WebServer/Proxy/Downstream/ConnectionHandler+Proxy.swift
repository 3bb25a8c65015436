internal import NIOCore

/// A request that an app is answering, as the visitor's connection sees it. It is looked at often, and too large to be copied each time.
final class HTTP1ProxiedRequest {
    let exchange: ProxyExchange
    /// The digit after `HTTP/1.`, and whether the visitor wants to ask for more over the same connection.
    let minorVersion: UInt8
    let wantsKeepAlive: Bool
    var log: ProxyLogRecord
    /// Finds the request's body in what comes.
    var bodyReader: BodyDecoder
    /// Whether the visitor has yet to be told to send it.
    var needsContinue: Bool
    /// Whether the answer goes out in chunks.
    var isChunked = false
    /// Whether the connection stays open after the answer.
    var keepsAlive = false
    /// Whether it is known how long the answer is.
    var hasKnownLength = true

    init(_ exchange: ProxyExchange, _ head: RequestHead, _ log: ProxyLogRecord) {
        (self.exchange, self.log, bodyReader) = (exchange, log, BodyDecoder(head.body))
        (minorVersion, wantsKeepAlive) = (head.minorVersion, head.keepAlive)
        needsContinue = head.expectsContinue && head.minorVersion > 0
    }
}

/// What is noted of a request once an app has answered it.
struct ProxyLogRecord {
    let entry: AccessLogEntry?
    let arrival: NIODeadline
    var status: UInt16 = 0
    /// How many bytes of content the answer has so far.
    var bodyBytes = 0
}

// Requests that an app answers.
extension ConnectionHandler: Downstream {
    func startProxying(
        _ proxyTarget: ProxyTarget, _ head: RequestHead, in bytes: ByteBuffer, of client: ClientInfo,
        _ log: ProxyLogRecord,
        _ context: ChannelHandlerContext
    ) {
        let forwardedLines = forwardedHeaderCache.headerLines(
            for: head, in: bytes.readableBytesUInt8Span, of: client, at: context.channel.localAddress?.port)
        let request = UpstreamRequest(
            head, in: bytes.readableBytesUInt8Span, of: client, forwardedHeaders: forwardedLines, for: proxyTarget)
        let exchange = ProxyExchange(
            request, for: proxyTarget.app, of: loop.settings.apps, over: loop.upstreamPool, to: self,
            arrival: log.arrival)
        proxiedRequest = HTTP1ProxiedRequest(exchange, head, log)
        waitingSince = .now()
        exchange.start()
    }

    /// The visitor is gone, or nobody waits for the app any more.
    func cancelProxiedRequest() {
        guard let ended = proxiedRequest else { return }
        if ended.log.status > 0 { _ = completeProxiedRequest() }
        proxiedRequest = nil
        ended.exchange.cancel()
    }

    /// How long a visitor that sends no more is taken to read on, when nothing comes: it may have left.
    private static let halfClosedTimeout = TimeAmount.seconds(5)

    func checkDeadlines(
        of proxied: HTTP1ProxiedRequest, _ now: NIODeadline, waited: TimeAmount, _ context: ChannelHandlerContext
    ) {
        if proxied.exchange.needsRequestBody, waited > loop.settings.timeouts.upload {
            loop.counters.countTimeout()
            rejectRequestBody(.timeout, context)
        } else if isInputClosed, !proxied.hasKnownLength,
            proxied.exchange.isInactive(for: Self.halfClosedTimeout, at: now)
        {
            close(context)
        } else {
            proxied.exchange.checkDeadlines(now)
        }
    }

    /// The request's body is no good. Once the answer has begun, only the end of the connection can say so.
    private func rejectRequestBody(_ rejection: RequestRejection, _ context: ChannelHandlerContext) {
        let hasResponseStarted = proxiedRequest?.exchange.hasResponseStarted ?? false
        cancelProxiedRequest()
        if hasResponseStarted { close(context) } else { reject(rejection, context) }
    }

    /// Hands on what has come of the request's body, or of another protocol, and reads on when the app has taken it.
    func forwardRequestBody(_ context: ChannelHandlerContext) {
        guard isOpen, let exchange = proxiedRequest?.exchange, exchange.isUpstreamWritable else { return }
        if exchange.isUpgraded {
            if input.readableBytes > 0 { exchange.sendBody(input) }
            input = ByteBuffer()
            exchange.flushRequest()
            return isInputClosed ? close(context) : context.read()
        }
        if exchange.isRequestComplete {
            // The system tells of a visitor that leaves only to those who read. What it sends may wait here.
            if input.readableBytes == 0, !isInputClosed { context.read() }
            return
        }
        if proxiedRequest?.needsContinue == true, input.readableBytes == 0 {
            output.appendContinue()
            output.flush(context)
        }
        proxiedRequest?.needsContinue = false
        while proxiedRequest?.exchange === exchange, !exchange.isRequestComplete {
            // A copy of the reference: the bytes must not change while they are read.
            let bytes = input
            switch proxiedRequest?.bodyReader.decode(bytes.readableBytesUInt8Span) {
            case .content(let range):
                input.moveReaderIndex(forwardBy: range.lowerBound)
                if let content = input.readSlice(length: range.count) { exchange.sendBody(content) }
            case .ended(let count):
                input.moveReaderIndex(forwardBy: count)
                exchange.endRequest()
            case .incomplete:
                input = ByteBuffer()
                exchange.flushRequest()
                if isInputClosed { return close(context) }
                waitingSince = .now()
                return context.read()
            case .malformed:
                rejectRequestBody(.badRequest(.body), context)
            case nil: return
            }
        }
    }

    func resumeReading(_ exchange: ProxyExchange) { if let context { forwardRequestBody(context) } }

    func canWriteResponse(of exchange: ProxyExchange) -> Bool { isOpen && context?.channel.isWritable == true }

    func writeResponseHead(_ head: UpstreamResponseHead, of exchange: ProxyExchange) {
        guard let context, let proxiedRequest else { return }
        let hasLength = head.body != .chunked && head.body != .untilEndOfStream
        proxiedRequest.isChunked = !hasLength && proxiedRequest.minorVersion > 0
        proxiedRequest.keepsAlive =
            !exchange.isUpgraded && shouldKeepAlive(after: proxiedRequest) && (hasLength || proxiedRequest.isChunked)
        proxiedRequest.hasKnownLength = hasLength && !exchange.isUpgraded
        proxiedRequest.log.status = head.status
        recordResponseStart(proxiedRequest.log)
        output.append(to: context) { text in
            text.writeImmutableBuffer(head.lines)
            text.writeImmutableBuffer(loop.commonHeaderLines(isSecure: isSecure))
            if exchange.isUpgraded {
                text.writeString("Connection: Upgrade\r\nUpgrade: \(head.upgrade ?? "")\r\n")
            } else {
                if proxiedRequest.isChunked { text.writeStaticString("Transfer-Encoding: chunked\r\n") }
                if let line = connectionHeader(proxiedRequest) { text.writeStaticString(line) }
            }
            text.writeStaticString("\r\n")
        }
        guard exchange.isUpgraded else { return }
        output.flush(context)
        forwardRequestBody(context)
    }

    private func shouldKeepAlive(after proxied: HTTP1ProxiedRequest) -> Bool {
        // What is left of the request would be taken for the next one.
        proxied.wantsKeepAlive && proxied.exchange.isRequestComplete && !loop.isClosing
    }

    private func connectionHeader(_ proxied: HTTP1ProxiedRequest) -> StaticString? {
        guard proxied.keepsAlive else { return "Connection: close\r\n" }
        return proxied.minorVersion == 0 ? "Connection: keep-alive\r\n" : nil
    }

    private func recordResponseStart(_ log: ProxyLogRecord) {
        responseCount &+= 1
        if !client.isThisNode { loop.counters.latencies.record(.now() - log.arrival) }
    }

    func writeResponseBody(_ content: ByteBuffer, of exchange: ProxyExchange) {
        guard let context, let isChunked = proxiedRequest?.isChunked else { return }
        proxiedRequest?.log.bodyBytes += content.readableBytes
        if isChunked {
            output.append(to: context) { $0.writeString(String(content.readableBytes, radix: 16) + "\r\n") }
        }
        output.append(content, to: context)
        if isChunked { output.append(to: context) { $0.writeStaticString("\r\n") } }
    }

    func flushResponse(_ exchange: ProxyExchange) { if let context, isOpen { output.flush(context) } }

    func finishResponse(_ exchange: ProxyExchange) {
        guard let context, let ended = completeProxiedRequest() else { return }
        if ended.isChunked { output.append(to: context) { $0.writeStaticString("0\r\n\r\n") } }
        continueOrClose(after: ended, context)
    }

    private func continueOrClose(after ended: HTTP1ProxiedRequest, _ context: ChannelHandlerContext) {
        guard ended.keepsAlive else {
            return closeAfterWriting(context, lingers: !ended.exchange.isRequestComplete || input.readableBytes > 0)
        }
        // A next request that is here already may end the connection, and a large answer would seem to fill it.
        let canBatchFlush = input.readableBytes == 0 && ended.log.bodyBytes < ResponseWriter.coalescingLimit
        output.flush(context, in: canBatchFlush ? loop.upstreamPool.flushBatch : nil)
        guard isProcessingInput else { return processInput(context) }
        // It has looked at the input already.
        context.eventLoop.assumeIsolated().execute { if self.isOpen { self.processInput(context) } }
    }

    private func completeProxiedRequest() -> HTTP1ProxiedRequest? {
        guard let ended = proxiedRequest else { return nil }
        proxiedRequest = nil
        loop.counters.countResponse(
            ended.log.status, bytes: ended.log.bodyBytes, over: isSecure ? .https : .http, isThisNode: client.isThisNode
        )
        loop.log(ended.log.entry, status: ended.log.status, bytes: ended.log.bodyBytes)
        return ended
    }

    /// Only the end of the connection tells the visitor that something is missing.
    func abortResponse(_ exchange: ProxyExchange) {
        guard let context, completeProxiedRequest() != nil else { return }
        closeAfterWriting(context, lingers: false)
    }

    func sendErrorResponse(_ exchange: ProxyExchange, _ failure: ProxyFailure) {
        guard let context, let ended = proxiedRequest else { return }
        proxiedRequest = nil
        ended.keepsAlive = shouldKeepAlive(after: ended)
        var response = loop.responder.respond(to: failure, of: exchange.app.route)
        if exchange.request.isHeadRequest { response = response.withoutBody }
        loop.log(ended.log.entry, response)
        if !client.isThisNode { loop.counters.latencies.record(.now() - ended.log.arrival) }
        writeResponse(response, connectionHeader(ended), context)
        continueOrClose(after: ended, context)
    }
}
