internal import NIOCore

/// Deadlines and the end.
extension ConnectionHandler {
    /// Ends the connection if its client is too slow.
    func checkDeadlines(_ now: NIODeadline) {
        guard let context else { return }
        let deadlines = loop.settings.deadlines
        let waiting = (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        if progress.isStalled(waiting: waiting, written: output.written, now: now, limit: deadlines.write) {
            return timeOut(context)
        }
        switch phase {
        // What the node itself has yet to do is not the client's fault.
        case .open where context.channel.isWritable && !isAsking: checkRequestDeadline(now, waiting: waiting, context)
        case .lingering(let since, onlyUntilTaken: true):
            if !ConnectionEnds.owes(context.channel) || now - since > deadlines.write { close(context) }
        case .lingering(let since, onlyUntilTaken: false) where now - since > deadlines.linger: close(context)
        case .open, .ending, .lingering, .closed: break
        }
    }

    private func checkRequestDeadline(_ now: NIODeadline, waiting: Int, _ context: ChannelHandlerContext) {
        let deadlines = loop.settings.deadlines
        let waited = now - waitingSince
        if let app { return checkDeadlines(of: app, now, waited: waited, context) }
        if let upload {
            guard upload.isWaiting, waited > deadlines.upload else { return }
            loop.counters.countTimeout()
            endUpload()
            refuse(.timeout, context)
        } else if isInsideRequest {
            guard waited > deadlines.head else { return }
            loop.counters.countTimeout()
            // A body that does not come has had its response already.
            if bodyLeft > 0 { return end(context, lingers: false) }
            refuse(.timeout, context)
        } else if responses == 0 {
            // On an overloaded node, the request may have arrived long ago and still wait in the kernel.
            let isUnused =
                loop.isClosing && waited > deadlines.freshWhenStopping
                && !ConnectionEnds.hasUnreadInput(context.channel)
            if isUnused || waited > deadlines.head { timeOut(context) }
        } else if waiting == 0, waited > deadlines.idle {
            close(context)
        }
    }

    private func timeOut(_ context: ChannelHandlerContext) {
        loop.counters.countTimeout()
        close(context)
    }

    var unread: Int {
        // The system reads a file as the client takes it.
        if output.isSendingFile, !isSecure { return 0 }
        let waiting = (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        // Large files in memory are there once for all who want them, unless they must be encrypted for each.
        return isSecure || app != nil ? waiting : min(waiting, ConnectionOutput.gathered)
    }

    var lastTaken: NIODeadline { progress.since ?? .now() }

    /// Whether a request or a response is under way. What the node asks itself does not count.
    var isBusy: Bool {
        guard !visitor.isThisNode, let context else { return false }
        switch phase {
        case .closed: return false
        case .ending: return true
        case .lingering: return ConnectionEnds.owes(context.channel)
        case .open:
            let waiting = (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
            return !isBetweenRequests || output.isSendingFile || waiting > 0
                // Many idle connections are looked at otherwise; nobody waits for them then.
                || (loop.isClosing && ConnectionEnds.owes(context.channel))
        }
    }

    /// The server stops: an idle connection ends, any other one with its next response.
    func stop() {
        guard let context, isOpen, responses > 0, isBetweenRequests else { return }
        if !ConnectionEnds.hasUnreadInput(context.channel) { end(context, lingers: false) }
    }

    /// The server can't wait any longer.
    func abort() {
        guard let context else { return }
        phase = .closed
        endUpload()
        endApp()
        context.channel.closeAtOnce()
    }

    /// Ends the connection when all responses are sent. With unread input, closing at once would make the system tell
    /// the client to forget what it has not read of the response yet: then only the sending side is closed first.
    func end(_ context: ChannelHandlerContext, lingers: Bool) {
        guard isOpen else { return }
        phase = .ending
        input = ByteBuffer()
        output.end(context).assumeIsolated().whenComplete { _ in
            guard case .ending = self.phase else { return }
            // The system has it all, the client not yet: who waits for the requests in flight waits for that.
            let isTaken = !self.loop.isClosing || !ConnectionEnds.owes(context.channel)
            guard lingers || !isTaken, !self.inputEnded || !isTaken else { return self.close(context) }
            self.phase = .lingering(since: .now(), onlyUntilTaken: !isTaken)
            context.close(mode: .output, promise: nil)
            context.read()
        }
    }

    func close(_ context: ChannelHandlerContext) {
        if case .closed = phase { return }
        phase = .closed
        endUpload()
        endApp()
        context.close(promise: nil)
    }
}
