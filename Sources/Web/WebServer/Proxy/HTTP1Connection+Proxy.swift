internal import HTTPCore
internal import NIOCore
internal import ReverseProxy

/// The downstream state of a proxied HTTP/1 request. A class, because it is accessed often and too large to copy.
final class HTTP1ProxiedRequest {
    let exchange: ProxyExchange
    /// The request's minor HTTP version, and whether the client asked for keep-alive.
    let minorVersion: UInt8
    let wantsKeepAlive: Bool
    var log: ProxyLogRecord
    /// Decodes the request body from the connection's input.
    var bodyDecoder: BodyDecoder
    /// Whether the client is still waiting for `100 Continue`.
    var needsContinue: Bool
    /// Whether the response is sent with chunked encoding.
    var isChunked = false
    /// Whether the connection stays open after the response.
    var keepsAlive = false
    /// Whether the length of the response is known.
    var hasKnownLength = true

    init(_ exchange: ProxyExchange, _ head: RequestHead, _ log: ProxyLogRecord) {
        (self.exchange, self.log, bodyDecoder) = (exchange, log, BodyDecoder(head.body))
        (minorVersion, wantsKeepAlive) = (head.minorVersion, head.keepAlive)
        needsContinue = head.expectsContinue && head.minorVersion > 0
    }
}

/// The data for a proxied request's access log entry and counters.
struct ProxyLogRecord {
    let entry: AccessLogEntry?
    let arrival: NIODeadline
    var isClusterCheck = false
    var status: UInt16 = 0
    /// The size of the response body so far.
    var bodyBytes = 0
}

// Proxying for HTTP/1 clients.
extension HTTP1Connection: Downstream {
    /// Rewrites the request for its upstream and starts the exchange.
    func startProxying(
        _ proxyTarget: ProxyTarget, _ head: RequestHead, in bytes: ByteBuffer, of client: ClientInfo,
        _ log: ProxyLogRecord,
        _ context: ChannelHandlerContext
    ) {
        let forwardedLines = forwardedHeaderCache.headerLines(
            for: head, in: bytes.readableBytesUInt8Span, of: client, at: context.channel.localAddress?.port)
        let exchange = proxyTarget.makeExchange(
            head, in: bytes.readableBytesUInt8Span, of: client, forwardedHeaders: forwardedLines,
            over: loop.upstreamPool, to: self, arrival: log.arrival)
        proxiedRequest = HTTP1ProxiedRequest(exchange, head, log)
        waitingSince = .now()
        if log.isClusterCheck { exchange.excludeFromStatistics() }
        exchange.start()
    }

    /// Cancels the proxied request, if any, because the client is gone or no longer needs the response.
    func cancelProxiedRequest() {
        guard let proxied = proxiedRequest else { return }
        if proxied.log.status > 0 { _ = completeProxiedRequest() }
        proxiedRequest = nil
        proxied.exchange.cancel()
    }

    /// How long a response of unknown length may be idle after the client has half-closed: the client may be gone.
    private static let halfClosedTimeout = TimeAmount.seconds(5)

    /// Enforces the timeouts of a proxied request. `waited` is the time since the server began to wait for input.
    func checkDeadlines(
        of proxied: HTTP1ProxiedRequest, _ now: NIODeadline, waited: TimeAmount, _ context: ChannelHandlerContext
    ) {
        if proxied.exchange.needsRequestBody, waited > loop.settings.timeouts.upload {
            loop.counters.recordTimeout()
            rejectRequestBody(.timeout, context)
        } else if isInputClosed, !proxied.hasKnownLength,
            proxied.exchange.isInactive(for: Self.halfClosedTimeout, at: now)
        {
            close(context)
        } else {
            proxied.exchange.checkDeadlines(now)
        }
    }

    /// Rejects an invalid or late request body. If the response has started, the connection is closed instead.
    private func rejectRequestBody(_ rejection: RequestRejection, _ context: ChannelHandlerContext) {
        let hasResponseStarted = proxiedRequest?.exchange.hasResponseStarted ?? false
        cancelProxiedRequest()
        if hasResponseStarted { close(context) } else { reject(rejection, context) }
    }

    /// Forwards the buffered request body or upgraded bytes, and reads more only while the upstream is writable.
    func forwardRequestBody(_ context: ChannelHandlerContext) {
        guard isOpen, let exchange = proxiedRequest?.exchange, exchange.isUpstreamWritable else { return }
        if exchange.isUpgraded {
            if input.readableBytes > 0 { exchange.sendBody(input) }
            input = ByteBuffer()
            exchange.flushRequest()
            return isInputClosed ? close(context) : context.read()
        }
        if exchange.isRequestComplete {
            // Only a pending read detects a client disconnect. Pipelined input stays buffered.
            if input.readableBytes == 0, !isInputClosed { context.read() }
            return
        }
        if proxiedRequest?.needsContinue == true, input.readableBytes == 0 {
            output.appendContinue(to: context)
            output.flush(context)
        }
        proxiedRequest?.needsContinue = false
        while proxiedRequest?.exchange === exchange, !exchange.isRequestComplete {
            // A copy-on-write copy, so that `input` can change while the span is borrowed.
            let bytes = input
            switch proxiedRequest?.bodyDecoder.decode(bytes.readableBytesUInt8Span) {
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
        output.append(to: context) { buffer in
            buffer.writeImmutableBuffer(head.lines)
            buffer.writeImmutableBuffer(loop.commonHeaderLines(isSecure: isSecure))
            if exchange.isUpgraded {
                buffer.writeString("Connection: Upgrade\r\nUpgrade: \(head.upgrade ?? "")\r\n")
            } else {
                if proxiedRequest.isChunked { buffer.writeStaticString("Transfer-Encoding: chunked\r\n") }
                if let line = connectionHeader(proxiedRequest) { buffer.writeStaticString(line) }
            }
            buffer.writeStaticString("\r\n")
        }
        guard exchange.isUpgraded else { return }
        output.flush(context)
        forwardRequestBody(context)
    }

    private func shouldKeepAlive(after proxied: HTTP1ProxiedRequest) -> Bool {
        // The unread rest of a request body would be parsed as the next request.
        proxied.wantsKeepAlive && proxied.exchange.isRequestComplete && !loop.isClosing
    }

    /// The `Connection` header line; nil if HTTP/1.1's default of keep-alive applies.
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
        guard let context, let proxied = completeProxiedRequest() else { return }
        if proxied.isChunked { output.append(to: context) { $0.writeStaticString("0\r\n\r\n") } }
        continueOrClose(after: proxied, context)
    }

    /// Closes the connection after a proxied response, or continues with the next request.
    private func continueOrClose(after proxied: HTTP1ProxiedRequest, _ context: ChannelHandlerContext) {
        guard proxied.keepsAlive else {
            return closeAfterWriting(context, lingers: !proxied.exchange.isRequestComplete || input.readableBytes > 0)
        }
        // Don't batch the flush if a pipelined request could close the connection, or a large response would make it
        // unwritable.
        let canBatchFlush = input.readableBytes == 0 && proxied.log.bodyBytes < ResponseWriter.coalescingLimit
        output.flush(context, in: canBatchFlush ? loop.flushBatch : nil)
        guard isProcessingInput else { return processInput(context) }
        // The running call up the stack has already processed the input, so schedule another pass.
        context.eventLoop.assumeIsolated().execute { if self.isOpen { self.processInput(context) } }
    }

    /// Logs and counts the current proxied request, and removes and returns it.
    private func completeProxiedRequest() -> HTTP1ProxiedRequest? {
        guard let proxied = proxiedRequest else { return nil }
        proxiedRequest = nil
        loop.counters.recordResponse(
            proxied.log.status, bytes: proxied.log.bodyBytes, over: isSecure ? .https : .http,
            isThisNode: client.isThisNode
        )
        loop.log(proxied.log.entry, status: proxied.log.status, bytes: proxied.log.bodyBytes)
        return proxied
    }

    /// Closes the connection, the only way to signal a truncated response in HTTP/1.
    func abortResponse(_ exchange: ProxyExchange) {
        guard let context, completeProxiedRequest() != nil else { return }
        closeAfterWriting(context, lingers: false)
    }

    func sendErrorResponse(_ exchange: ProxyExchange, _ failure: ProxyFailure) {
        guard let context, let proxied = proxiedRequest else { return }
        proxiedRequest = nil
        // The other home then reconnects, is refused, and tries its next backup.
        if client.isLinkedHome, case .noHealthyUpstream = failure { return close(context) }
        proxied.keepsAlive = shouldKeepAlive(after: proxied)
        var response = loop.responder.respond(to: failure, of: exchange)
        if exchange.request.isHeadRequest { response = response.withoutBody }
        loop.log(proxied.log.entry, response)
        if !client.isThisNode { loop.counters.latencies.record(.now() - proxied.log.arrival) }
        writeResponse(response, connectionHeader(proxied), context)
        continueOrClose(after: proxied, context)
    }
}
