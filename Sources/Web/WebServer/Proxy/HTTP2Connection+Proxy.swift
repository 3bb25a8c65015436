internal import HTTPCore
internal import NIOCore
internal import ReverseProxy

/// The downstream state of a proxied HTTP/2 stream.
struct HTTP2ProxiedStream {
    let exchange: ProxyExchange
    var log: ProxyLogRecord
    /// Request body bytes not yet forwarded upstream.
    var requestBody = ByteBuffer()
    var isRequestComplete: Bool
    /// Response body bytes not yet sent downstream.
    var responseBody = ByteBuffer()
    var isResponseComplete = false
    /// When response data was last sent to the client, and when request data was last received from it.
    var lastWriteTime = NIODeadline.now()
    var lastReadTime = NIODeadline.now()

    /// The backpressure threshold for `responseBody`, which can exceed it by one read.
    static let highWatermark = 64 << 10
}

// Proxying for HTTP/2 clients.
extension HTTP2Connection: Downstream {
    /// Rewrites the request for its upstream and starts the exchange.
    func startProxying(
        _ proxyTarget: ProxyTarget, _ head: RequestHead, in http1Head: ByteBuffer, of client: ClientInfo,
        _ request: Request,
        _ log: ProxyLogRecord
    ) {
        let forwardedLines = forwardedHeaderCache.headerLines(
            for: head, in: http1Head.readableBytesUInt8Span, of: client, at: context?.channel.localAddress?.port)
        let exchange = proxyTarget.makeExchange(
            head, in: http1Head.readableBytesUInt8Span, of: client, forwardedHeaders: forwardedLines,
            over: loop.upstreamPool, to: self, streamID: request.stream, arrival: log.arrival)
        self.proxiedStreams[request.stream] = HTTP2ProxiedStream(
            exchange: exchange, log: log, isRequestComplete: request.endStream)
        if head.expectsContinue {
            session.sendHeaders((Self.continueHeaderBlock, ByteBuffer()), on: request.stream, endStream: false)
        }
        exchange.start()
    }

    func cancelProxiedStreams() {
        for stream in Array(proxiedStreams.keys) { cancelProxiedStream(stream) }
    }

    /// Cancels the stream's exchange, if any, because the response is no longer needed.
    func cancelProxiedStream(_ stream: HTTP2StreamID) {
        guard let proxied = proxiedStreams.removeValue(forKey: stream) else { return }
        if proxied.log.status > 0 { recordResponse(proxied.log) }
        proxied.exchange.cancel()
    }

    private func recordResponse(_ log: ProxyLogRecord) {
        loop.counters.recordResponse(log.status, bytes: log.bodyBytes, over: .http2, isThisNode: client.isThisNode)
        loop.log(log.entry, status: log.status, bytes: log.bodyBytes)
    }

    /// Enforces each exchange's timeouts, and resets the streams whose client has stopped reading or sending.
    func checkProxyDeadlines(_ now: NIODeadline) {
        for (stream, proxied) in proxiedStreams {
            proxied.exchange.checkDeadlines(now)
            let isPaused = proxied.responseBody.readableBytes > 0 && session.isBlocked(stream)
            let isWriteTimedOut = isPaused && now - proxied.lastWriteTime > loop.settings.timeouts.write
            // The client can't send while other streams fill the connection's window.
            if session.connectionWindow.receive == 0 { proxiedStreams[stream]?.lastReadTime = now }
            let isUploadTimedOut =
                proxied.exchange.needsRequestBody && session.connectionWindow.receive > 0
                && now - proxied.lastReadTime > loop.settings.timeouts.upload
            guard isWriteTimedOut || isUploadTimedOut else { continue }
            loop.counters.recordTimeout()
            reset(stream, .cancel)
            processIO()
        }
    }

    /// Buffers a part of the client's request body, and forwards it to the upstream.
    func receiveProxiedRequestBody(_ content: ByteBuffer, isLast: Bool, on stream: HTTP2StreamID) {
        proxiedStreams[stream]?.requestBody.writeImmutableBuffer(content)
        proxiedStreams[stream]?.lastReadTime = .now()
        if isLast { proxiedStreams[stream]?.isRequestComplete = true }
        if let exchange = proxiedStreams[stream]?.exchange { forwardRequestBody(exchange) }
    }

    /// Forwards the buffered request body if the upstream is writable.
    private func forwardRequestBody(_ exchange: ProxyExchange) {
        guard let proxied = proxiedStreams[exchange.streamID], exchange.needsRequestBody else { return }
        if proxied.requestBody.readableBytes > 0 {
            proxiedStreams[exchange.streamID]?.requestBody = ByteBuffer()
            exchange.sendBody(proxied.requestBody)
        }
        if proxied.isRequestComplete { exchange.endRequest() } else { exchange.flushRequest() }
    }

    func resumeReading(_ exchange: ProxyExchange) {
        forwardRequestBody(exchange)
        processIO()
    }

    func canWriteResponse(of exchange: ProxyExchange) -> Bool {
        (proxiedStreams[exchange.streamID]?.responseBody.readableBytes ?? .max) < HTTP2ProxiedStream.highWatermark
    }

    func writeResponseHead(_ head: UpstreamResponseHead, of exchange: ProxyExchange) {
        guard let log = proxiedStreams[exchange.streamID]?.log else { return }
        proxiedStreams[exchange.streamID]?.log.status = head.status
        lastProgress = .now()
        if !client.isThisNode { loop.counters.latencies.record(.now() - log.arrival) }
        session.sendHeaders(
            (HPACKResponseEncoder.encode(head.status, head.headerLines), loop.commonHTTP2Fields()),
            on: exchange.streamID, endStream: false)
    }

    func writeResponseBody(_ content: ByteBuffer, of exchange: ProxyExchange) {
        proxiedStreams[exchange.streamID]?.log.bodyBytes += content.readableBytes
        // Otherwise the buffer grows by every byte ever sent.
        proxiedStreams[exchange.streamID]?.responseBody.discardReadBytes()
        proxiedStreams[exchange.streamID]?.responseBody.writeImmutableBuffer(content)
    }

    func flushResponse(_ exchange: ProxyExchange) { processIO() }

    func finishResponse(_ exchange: ProxyExchange) {
        proxiedStreams[exchange.streamID]?.isResponseComplete = true
        processIO()
    }

    func abortResponse(_ exchange: ProxyExchange) {
        reset(exchange.streamID, .internalError)
        processIO()
    }

    func sendErrorResponse(_ exchange: ProxyExchange, _ failure: ProxyFailure) {
        guard let proxied = proxiedStreams.removeValue(forKey: exchange.streamID) else { return }
        var response = loop.responder.respond(to: failure, of: exchange)
        if exchange.request.isHeadRequest { response = response.withoutBody }
        loop.log(proxied.log.entry, response)
        send(response, on: exchange.streamID)
        processIO()
    }

    /// Writes proxied response bodies as flow control allows, one frame per stream in turn, until the output reaches
    /// `limit`.
    func writeProxiedBodies(upTo limit: Int) {
        var didWrite = true
        while didWrite, session.output.readableBytes < limit {
            didWrite = false
            for stream in proxiedStreams.keys where writeProxiedFrame(stream) { didWrite = true }
        }
    }

    /// Writes one DATA frame of a proxied response. Returns false if nothing could be written.
    private func writeProxiedFrame(_ stream: HTTP2StreamID) -> Bool {
        guard var proxied = proxiedStreams[stream] else { return false }
        let wasFull = proxied.responseBody.readableBytes >= HTTP2ProxiedStream.highWatermark
        let size = min(proxied.responseBody.readableBytes, session.sendCapacity(on: stream))
        let isLast = proxied.isResponseComplete && size == proxied.responseBody.readableBytes
        guard size > 0 || isLast, let chunk = proxied.responseBody.readSlice(length: size) else { return false }
        proxied.lastWriteTime = .now()
        if proxied.responseBody.readableBytes == 0 { proxied.responseBody = ByteBuffer() }
        session.sendData(chunk, on: stream, isLast: isLast)
        proxiedStreams[stream] = isLast ? nil : proxied
        if isLast {
            recordResponse(proxied.log)
        } else if wasFull, proxied.responseBody.readableBytes < HTTP2ProxiedStream.highWatermark {
            proxied.exchange.resumeReading()
        }
        return true
    }
}
