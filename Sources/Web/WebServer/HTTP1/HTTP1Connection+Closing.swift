internal import HTTPCore
internal import NIOCore
internal import ReverseProxy

/// Timeouts and closing.
extension HTTP1Connection {
    /// Closes the connection if one of its timeouts has expired.
    func checkDeadlines(_ now: NIODeadline) {
        guard let context else { return }
        let timeouts = loop.settings.timeouts
        let buffered = writeBufferBytes
        if writeProgress.checkForStall(
            buffered: buffered, written: output.bytesWritten, now: now, timeout: timeouts.write)
        {
            return timeOut(context)
        }
        switch phase {
        // Time spent waiting for the server doesn't count against the client.
        case .open where context.channel.isWritable && !isSuspended:
            checkRequestDeadline(now, buffered: buffered, context)
        case .lingering(let since, untilAcknowledged: true):
            if !SocketQueues.hasUnacknowledgedOutput(context.channel) || now - since > timeouts.write { close(context) }
        case .lingering(let since, untilAcknowledged: false) where now - since > timeouts.linger: close(context)
        case .open, .closing, .lingering, .closed: break
        }
    }

    /// Enforces the timeout for whatever the server is waiting for: a body, a head or the next request.
    private func checkRequestDeadline(_ now: NIODeadline, buffered: Int, _ context: ChannelHandlerContext) {
        let timeouts = loop.settings.timeouts
        let waited = now - waitingSince
        if let proxiedRequest { return checkDeadlines(of: proxiedRequest, now, waited: waited, context) }
        if let upload {
            guard upload.isAwaitingInput, waited > timeouts.upload else { return }
            loop.counters.recordTimeout()
            cancelUpload()
            reject(.timeout, context)
        } else if hasPartialRequest {
            guard waited > timeouts.head else { return }
            loop.counters.recordTimeout()
            // If only the body is missing, the response has been sent already.
            if bodyBytesToSkip > 0 { return closeAfterWriting(context, lingers: false) }
            reject(.timeout, context)
        } else if responseCount == 0 {
            // On an overloaded node, the request may have arrived long ago and still wait in the kernel.
            let isUnused =
                loop.isClosing && waited > timeouts.unusedWhileClosing
                && !SocketQueues.hasUnreadInput(context.channel)
            if isUnused || waited > timeouts.head { timeOut(context) }
        } else if buffered == 0, waited > timeouts.idle {
            close(context)
        }
    }

    private func timeOut(_ context: ChannelHandlerContext) {
        loop.counters.recordTimeout()
        close(context)
    }

    /// The bytes in the channel's write buffer.
    private var writeBufferBytes: Int { (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    var bufferedByteCount: Int {
        // With `sendfile`, the kernel reads the file on demand, so nothing is buffered here.
        if output.isSendingFile, !isSecure { return 0 }
        let buffered = writeBufferBytes
        // Cached bodies are shared between clients, unless each needs its own encrypted copy.
        return isSecure || proxiedRequest != nil ? buffered : min(buffered, ResponseWriter.coalescingLimit)
    }

    var lastReadProgress: NIODeadline { writeProgress.stalledSince ?? .now() }

    /// Whether the connection is a link from another home. It never ends by itself, and that home dials again.
    private var isHomeLink: Bool { proxiedRequest?.exchange.route.name == HomeLinkRoute.name }

    /// Whether a request or response is in flight. The node's own requests don't count.
    var isBusy: Bool {
        guard !client.isThisNode, !isHomeLink, let context else { return false }
        switch phase {
        case .closed: return false
        case .closing: return true
        case .lingering: return SocketQueues.hasUnacknowledgedOutput(context.channel)
        case .open:
            return !isBetweenRequests || output.isSendingFile || writeBufferBytes > 0
                // Query the kernel only while closing: otherwise there are many idle connections and nobody waits for
                // them.
                || (loop.isClosing && SocketQueues.hasUnacknowledgedOutput(context.channel))
        }
    }

    /// Closes the connection if it is idle. A busy one closes after its next response.
    func closeGracefully() {
        if isHomeLink { return abort() }
        guard let context, isOpen, responseCount > 0, isBetweenRequests else { return }
        if !SocketQueues.hasUnreadInput(context.channel) { closeAfterWriting(context, lingers: false) }
    }

    /// Closes the connection immediately, dropping whatever is in flight.
    func abort() {
        guard let context else { return }
        phase = .closed
        cancelUpload()
        cancelProxiedRequest()
        context.channel.closeImmediately()
    }

    /// Closes the connection once all responses are written.
    ///
    /// Closing a socket with unread input sends a TCP reset, which can discard the response at the client. To avoid
    /// that, `lingers` shuts down only the sending side first.
    func closeAfterWriting(_ context: ChannelHandlerContext, lingers: Bool) {
        guard isOpen else { return }
        phase = .closing
        input = ByteBuffer()
        output.finish(context, willClose: !lingers && !loop.isClosing).assumeIsolated().whenComplete { _ in
            guard case .closing = self.phase else { return }
            // During a drain or shutdown, the request stays in flight until the client has acknowledged every byte.
            let isAcknowledged = !self.loop.isClosing || !SocketQueues.hasUnacknowledgedOutput(context.channel)
            guard lingers || !isAcknowledged, !self.isInputClosed || !isAcknowledged else { return self.close(context) }
            self.phase = .lingering(since: .now(), untilAcknowledged: !isAcknowledged)
            context.close(mode: .output, promise: nil)
            context.read()
        }
    }

    func close(_ context: ChannelHandlerContext) {
        if case .closed = phase { return }
        phase = .closed
        output.flushBatched()
        cancelUpload()
        cancelProxiedRequest()
        context.close(promise: nil)
    }
}
