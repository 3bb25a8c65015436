internal import NIOCore

/// Deadlines and the end.
extension HTTP2Connection {
    var unread: Int {
        unsent + bodies.reduce(0) { $0 + $1.memory } + apps.values.reduce(0) { $0 + $1.content.readableBytes }
            + bufferedRequestBytes
    }

    /// The bytes of request bodies that are in this process's memory.
    var bufferedRequestBytes: Int {
        apps.values.reduce(0) { $0 + $1.input.readableBytes + $1.exchange.unsentBytes }
            + uploads.values.reduce(0) { $0 + $1.input.readableBytes }
            + asking.values.reduce(0) { $0 + $1.content.readableBytes }
    }

    /// What the channel has and the client's system doesn't take.
    private var unsent: Int { (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    var isBusy: Bool {
        guard !visitor.isThisNode, let context else { return false }
        return !session.streams.isEmpty || unsent > 0 || (loop.isClosing && ConnectionEnds.owes(context.channel))
    }

    var lastTaken: NIODeadline {
        let isBlocked = session.isFull || session.window.in == 0
        let pauses = bodies.compactMap(\.pausedSince) + [progress.since, isBlocked ? lastProgress : nil]
        return pauses.compactMap { $0 }.min() ?? .now()
    }

    func checkDeadlines(_ now: NIODeadline) {
        session.calmDown()
        session.endUnwanted()
        // No event tells that a small rest of a body has left an app's write buffer.
        if session.output.readableBytes > 0 || isReceiving { advance() }
        let (deadlines, unsent) = (loop.settings.deadlines, unsent)
        if progress.isStalled(waiting: unsent, written: written, now: now, limit: deadlines.write) { return timeOut() }
        endStalledBodies(now)
        checkApps(now)
        let waited = now - lastProgress
        if session.streams.isEmpty {
            if unsent == 0, waited > (loop.isClosing ? deadlines.freshWhenStopping : deadlines.idle) { leave() }
            return
        }
        // What the node itself has yet to take or to answer is not the client's fault.
        let ownWork = uploads.values.count { !$0.upload.isWaiting } + asking.count + waiting.count + apps.count
        let owesContent = !bodies.isEmpty || apps.values.contains { $0.content.readableBytes > 0 }
        if session.isFull, owesContent, waited > deadlines.write { return timeOut() }
        let limit = uploads.isEmpty ? deadlines.write : max(deadlines.write, deadlines.upload)
        if session.streams.count > ownWork + bodies.count, waited > limit { timeOut() }
    }

    /// A paused video must not end what else is on its connection.
    private func endStalledBodies(_ now: NIODeadline) {
        var stalled: [HTTP2StreamID] = []
        for index in bodies.indices {
            let isPaused = session.isPaused(bodies[index].stream)
            if bodies[index].isStalled(at: now, limit: loop.settings.deadlines.write, isPaused: isPaused) {
                stalled.append(bodies[index].stream)
            }
        }
        guard !stalled.isEmpty else { return }
        for stream in stalled {
            loop.counters.countTimeout()
            reset(stream, .cancel)
        }
        advance()
    }

    private func timeOut() {
        loop.counters.countTimeout()
        abort()
    }

    func stop() { leave() }

    func abort() { context?.channel.closeAtOnce() }

    func endUploads() {
        for taken in uploads.values { taken.upload.breakOff() }
        uploads = [:]
    }

    /// Asks the client to take new requests elsewhere, and ends when all that have come are answered.
    func leave() {
        guard phase == .open else { return }
        phase = .leaving
        // Some may be on their way: the last that counts is named at the end.
        session.goAway(after: .max >> 1)
        advance()
    }

    func endIfDone(_ context: ChannelHandlerContext) {
        guard phase == .leaving, session.streams.isEmpty else { return }
        session.goAway(after: session.last)
        close(context)
    }

    /// Ends the connection when all that was said is with the system.
    func close(_ context: ChannelHandlerContext) {
        guard phase != .ending else { return }
        phase = .ending
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete { _ in context.close(promise: nil) }
        context.writeAndFlush(wrapOutboundOut(session.output), promise: sent)
        session.output = ByteBuffer()
    }
}
