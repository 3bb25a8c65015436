internal import HTTPCore
internal import NIOCore
internal import ReverseProxy

/// Timeouts and closing.
extension HTTP2Connection {
    var bufferedByteCount: Int {
        writeBufferBytes + responseBodies.reduce(0) { $0 + $1.ownedBytes }
            + proxiedStreams.values.reduce(0) { $0 + $1.responseBody.readableBytes }
            + bufferedRequestBytes
    }

    /// The bytes of request bodies that are in this process's memory.
    var bufferedRequestBytes: Int {
        proxiedStreams.values.reduce(0) { $0 + $1.requestBody.readableBytes + $1.exchange.unsentBytes }
            + uploads.values.reduce(0) { $0 + $1.input.readableBytes }
            + suspendedStreams.values.reduce(0) { $0 + $1.content.readableBytes }
    }

    /// The bytes in the channel's write buffer.
    private var writeBufferBytes: Int { (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    var isBusy: Bool {
        guard !client.isThisNode, let context else { return false }
        return !session.streams.isEmpty || writeBufferBytes > 0
            || (loop.isClosing && SocketQueues.hasUnacknowledgedOutput(context.channel))
    }

    var lastReadProgress: NIODeadline {
        let isBlocked = session.isConnectionBlocked || session.connectionWindow.receive == 0
        let stallTimes =
            responseBodies.compactMap(\.stalledSince) + [writeProgress.stalledSince, isBlocked ? lastProgress : nil]
        return stallTimes.compactMap { $0 }.min() ?? .now()
    }

    func checkDeadlines(_ now: NIODeadline) {
        session.resetFloodCounter()
        session.resetLingeringStreams()
        // No event signals that the last few bytes of a body have left an upstream's write buffer, so poll.
        if session.output.readableBytes > 0 || needsWindowUpdate { processIO() }
        let (timeouts, unsent) = (loop.settings.timeouts, writeBufferBytes)
        if writeProgress.checkForStall(buffered: unsent, written: bytesWritten, now: now, timeout: timeouts.write) {
            return timeOut()
        }
        resetStalledStreams(now)
        checkProxyDeadlines(now)
        let waited = now - lastProgress
        if session.streams.isEmpty {
            if unsent == 0, waited > (loop.isClosing ? timeouts.unusedWhileClosing : timeouts.idle) {
                startDraining()
            }
            return
        }
        // Streams that are waiting for this server are not the client's fault.
        let streamsAwaitingServer =
            uploads.values.count { !$0.receiver.isAwaitingInput } + suspendedStreams.count
            + deferredRequests.count
            + proxiedStreams.count
        let hasUnsentBody =
            !responseBodies.isEmpty || proxiedStreams.values.contains { $0.responseBody.readableBytes > 0 }
        if session.isConnectionBlocked, hasUnsentBody, waited > timeouts.write { return timeOut() }
        let limit = uploads.isEmpty ? timeouts.write : max(timeouts.write, timeouts.upload)
        if session.streams.count > streamsAwaitingServer + responseBodies.count, waited > limit { timeOut() }
    }

    /// Resets only the stalled streams, so that a paused video doesn't close the whole connection.
    private func resetStalledStreams(_ now: NIODeadline) {
        var stalled: [HTTP2StreamID] = []
        for index in responseBodies.indices {
            let isPaused = session.isBlocked(responseBodies[index].stream)
            if responseBodies[index].checkForStall(at: now, timeout: loop.settings.timeouts.write, isBlocked: isPaused)
            {
                stalled.append(responseBodies[index].stream)
            }
        }
        guard !stalled.isEmpty else { return }
        for stream in stalled {
            loop.counters.recordTimeout()
            reset(stream, .cancel)
        }
        processIO()
    }

    private func timeOut() {
        loop.counters.recordTimeout()
        abort()
    }

    func closeGracefully() { startDraining() }

    func abort() { context?.channel.closeImmediately() }

    func abortUploads() {
        for pending in uploads.values { pending.receiver.cancel() }
        uploads = [:]
    }

    /// Starts a graceful shutdown: sends GOAWAY, and closes once all open streams are finished.
    func startDraining() {
        guard phase == .open else { return }
        phase = .draining
        // More requests may be in flight, so the real last stream ID follows in a second GOAWAY.
        session.sendGoAway(after: .max >> 1)
        processIO()
    }

    /// Sends the final GOAWAY and closes, if the connection is draining and has no open streams.
    func closeIfDrained(_ context: ChannelHandlerContext) {
        guard phase == .draining, session.streams.isEmpty else { return }
        session.sendGoAway(after: session.lastStreamID)
        close(context)
    }

    /// Flushes the remaining output, and closes the connection once it is written.
    func close(_ context: ChannelHandlerContext) {
        guard phase != .closing else { return }
        phase = .closing
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete { _ in context.close(promise: nil) }
        context.writeAndFlush(wrapOutboundOut(session.output), promise: sent)
        session.output = ByteBuffer()
    }
}
