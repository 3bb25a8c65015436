internal import NIOCore

/// Deadlines and the end.
extension ConnectionHandler {
    /// Ends the connection if its client is too slow.
    func checkDeadlines(_ now: NIODeadline) {
        guard let context else { return }
        let timeouts = loop.settings.timeouts
        let buffered = (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        if writeProgress.checkForStall(
            buffered: buffered, written: output.bytesWritten, now: now, timeout: timeouts.write)
        {
            return timeOut(context)
        }
        switch phase {
        // What the node itself has yet to do is not the client's fault.
        case .open where context.channel.isWritable && !isVerifyingPassword:
            checkRequestDeadline(now, buffered: buffered, context)
        case .lingering(let since, untilAcknowledged: true):
            if !SocketQueues.hasUnacknowledgedOutput(context.channel) || now - since > timeouts.write { close(context) }
        case .lingering(let since, untilAcknowledged: false) where now - since > timeouts.linger: close(context)
        case .open, .closing, .lingering, .closed: break
        }
    }

    private func checkRequestDeadline(_ now: NIODeadline, buffered: Int, _ context: ChannelHandlerContext) {
        let timeouts = loop.settings.timeouts
        let waited = now - waitingSince
        if let proxiedRequest { return checkDeadlines(of: proxiedRequest, now, waited: waited, context) }
        if let upload {
            guard upload.isAwaitingInput, waited > timeouts.upload else { return }
            loop.counters.countTimeout()
            cancelUpload()
            reject(.timeout, context)
        } else if hasPartialRequest {
            guard waited > timeouts.head else { return }
            loop.counters.countTimeout()
            // A body that does not come has had its response already.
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
        loop.counters.countTimeout()
        close(context)
    }

    var bufferedByteCount: Int {
        // The system reads a file as the client takes it.
        if output.isSendingFile, !isSecure { return 0 }
        let buffered = (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        // Large files in memory are there once for all who want them, unless they must be encrypted for each.
        return isSecure || proxiedRequest != nil ? buffered : min(buffered, ResponseWriter.coalescingLimit)
    }

    var lastReadProgress: NIODeadline { writeProgress.stalledSince ?? .now() }

    /// Whether a request or a response is under way. What the node asks itself does not count.
    var isBusy: Bool {
        guard !client.isThisNode, let context else { return false }
        switch phase {
        case .closed: return false
        case .closing: return true
        case .lingering: return SocketQueues.hasUnacknowledgedOutput(context.channel)
        case .open:
            let buffered = (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
            return !isBetweenRequests || output.isSendingFile || buffered > 0
                // Many idle connections are looked at otherwise; nobody waits for them then.
                || (loop.isClosing && SocketQueues.hasUnacknowledgedOutput(context.channel))
        }
    }

    /// The server stops: an idle connection ends, any other one with its next response.
    func stop() {
        guard let context, isOpen, responseCount > 0, isBetweenRequests else { return }
        if !SocketQueues.hasUnreadInput(context.channel) { closeAfterWriting(context, lingers: false) }
    }

    /// The server can't wait any longer.
    func abort() {
        guard let context else { return }
        phase = .closed
        cancelUpload()
        cancelProxiedRequest()
        context.channel.closeImmediately()
    }

    /// Ends the connection when all responses are sent. With unread input, closing at once would make the system tell
    /// the client to forget what it has not read of the response yet: then only the sending side is closed first.
    func closeAfterWriting(_ context: ChannelHandlerContext, lingers: Bool) {
        guard isOpen else { return }
        phase = .closing
        input = ByteBuffer()
        output.finish(context).assumeIsolated().whenComplete { _ in
            guard case .closing = self.phase else { return }
            // The system has it all, the client not yet: who waits for the requests in flight waits for that.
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
        cancelUpload()
        cancelProxiedRequest()
        context.close(promise: nil)
    }
}
