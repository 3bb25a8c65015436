internal import Balancing
internal import NIOCore
internal import Wire

/// One request on its way to an app and back. If a copy can't be reached, another one gets it.
final class ProxyExchange: UpstreamConnectionDelegate {
    private(set) var app: ProxiedApp
    let request: UpstreamRequest
    /// For the one who asks on behalf of several.
    let streamID: UInt32
    let registry: AppRegistry
    let pool: UpstreamConnectionPool
    private(set) var downstream: (any Downstream)?
    var connection: UpstreamConnection?
    /// The copy that has the request.
    private(set) var upstream: Upstream?
    private(set) var ticket: PendingRequestQueue.Ticket?
    private(set) var queuedSince: NIODeadline?
    /// The copy that has failed at it, as long as no other one has it.
    private var failedUpstream: Upstream?
    private(set) var triedUpstreams: [ObjectIdentifier] = []
    /// How often a copy has broken off before its answer.
    var failedAttempts = 0
    /// Whether the app may have seen a part of the request's body.
    private(set) var hasSentBody = false
    private(set) var isRequestComplete: Bool
    private(set) var hasResponseStarted = false
    /// Whether both sides speak another protocol now.
    private(set) var isUpgraded = false
    /// When the app last said something, or was asked.
    private(set) var lastActivity: NIODeadline
    private let arrivalTime: NIODeadline

    /// How long a computer that is there may take to accept a connection, or to acknowledge what it was sent. Then another one is asked.
    static let failoverTimeout = TimeAmount.milliseconds(200)
    /// How long a server outside the cluster gets nothing when it has failed.
    private static let externalCooldown = TimeAmount.seconds(10)

    init(
        _ request: UpstreamRequest, for app: ProxiedApp, of registry: AppRegistry, over pool: UpstreamConnectionPool,
        to downstream: any Downstream, streamID: UInt32 = 0, arrival: NIODeadline = .now()
    ) {
        (self.request, self.app, self.registry, self.pool) = (request, app, registry, pool)
        (self.downstream, self.streamID, arrivalTime, lastActivity) = (downstream, streamID, arrival, arrival)
        isRequestComplete = request.body == .none
    }

    /// Gives the request to the copy that is next.
    func start() {
        // Whoever came first goes first.
        if ticket == nil, app.balancer.maxInFlight < .max, !app.state.queue.isEmpty { return enqueue() }
        switch app.selectUpstream(for: request.affinityKey, excluding: triedUpstreams) {
        case .upstream(let upstream): send(to: upstream)
        case .allBusy: enqueueForAnyUpstream()
        case .unavailable where app.isUpdating && failedAttempts == 0: enqueueForAnyUpstream()
        case .unavailable: fail(failedAttempts > 0 ? .connectionBroken : .noHealthyUpstream)
        }
    }

    private func send(to upstream: Upstream) {
        if case .external = upstream.address, request.hopCount >= UpstreamRequest.maxHopCount {
            return fail(.loopDetected)
        }
        guard upstream.meter.beginRequest(atMost: upstream.node == nil ? .max : app.balancer.maxInFlight) else {
            return enqueue()
        }
        ticket = nil
        leaveQueue()
        failedUpstream?.meter.add(.retries)
        (failedUpstream, self.upstream) = (nil, upstream)
        let isReplayable = request.isIdempotent && request.body == .none
        if failedAttempts == 0, let connection = pool.checkOut(to: upstream, isRetryable: isReplayable) {
            return startRequest(over: connection)
        }
        connect(to: upstream)
    }

    private func connect(to upstream: Upstream, isReconnect: Bool = false) {
        let timeout = TimeAmount(app.route.connectTimeout)
        // Whoever isn't there says nothing at all.
        let usesShortTimeout = upstream.address.isRemote && app.hasAlternative(to: upstream, excluding: triedUpstreams)
        pool.openConnection(to: upstream, within: usesShortTimeout ? min(timeout, Self.failoverTimeout) : timeout) {
            result in
            guard self.downstream != nil else {
                if case .success(let connection) = result { connection.close() }
                return
            }
            switch result {
            case .success(let connection): self.startRequest(over: connection)
            case .failure(.resourcesExhausted): self.fail(.nodeOverloaded)
            // A computer that is only slow gets its next chance with the next request.
            case .failure(.upstream(.timedOut)) where usesShortTimeout: self.retryNextUpstream(nil)
            case .failure(.upstream(let problem)):
                // It was no stale connection: the copy has died with this request.
                if isReconnect { self.failedAttempts += 1 }
                self.retryNextUpstream(problem)
            }
        }
    }

    private func startRequest(over connection: UpstreamConnection) {
        self.connection = connection
        lastActivity = .now()
        connection.startRequest(request, for: self, in: pool.flushBatch)
        if upstream?.address.isRemote ?? false { pool.startMonitoring(self) }
        // After an attempt that failed, nobody says it again.
        if isRequestComplete { connection.endRequest() } else { downstream?.resumeReading(self) }
    }

    /// `problem`: what is wrong with the copy, if something is.
    func retryNextUpstream(_ problem: UpstreamProblem?, isHostUnreachable: Bool = false) {
        guard let upstream else { return }
        if let problem {
            registry.markFailed(upstream, of: app.route.name, problem, isHostUnreachable: isHostUnreachable)
        }
        if upstream.node == nil { upstream.meter.startCooldown(for: Self.externalCooldown, because: problem) }
        releaseUpstream(isFailure: true)
        failedUpstream = upstream
        triedUpstreams.append(ObjectIdentifier(upstream))
        app = registry.table.app(named: app.route.name) ?? app
        start()
    }

    private func releaseUpstream(isFailure: Bool) {
        pool.stopMonitoring(self)
        guard let upstream else { return }
        self.upstream = nil
        upstream.meter.endRequest()
        if isFailure { upstream.meter.add(.failures) }
        app.wakeQueuedRequests()
    }

    func fail(_ failure: ProxyFailure) {
        // What a copy has failed at is counted there.
        if upstream == nil, failedUpstream == nil { app.state.meter.add(.rejected) }
        releaseUpstream(isFailure: true)
        leaveQueue()
        registry.reportFailure(failure, of: app.route)
        let downstream = downstream
        (self.downstream, connection) = (nil, nil)
        if hasResponseStarted { downstream?.abortResponse(self) } else { downstream?.sendErrorResponse(self, failure) }
    }

    /// The visitor is gone.
    func cancel() {
        downstream = nil
        if !isUpgraded { upstream?.meter.add(.abandoned) }
        releaseUpstream(isFailure: false)
        leaveQueue()
        connection?.close()
        connection = nil
    }
}

// Waiting for a copy that has room.
extension ProxyExchange {
    private func enqueue() {
        let boundSelf = NIOLoopBound(self, eventLoop: pool.eventLoop)
        let ticket = PendingRequestQueue.Ticket(arrival: arrivalTime) {
            boundSelf.eventLoop.execute { boundSelf.value.resumeFromQueue() }
        }
        self.ticket = ticket
        if queuedSince == nil {
            queuedSince = .now()
            app.state.meter.beginRequest(.queued)
        }
        guard app.state.queue.enqueue(ticket) else { return fail(.upstreamsOverloaded) }
        // A copy may have become free just before this one had its place in the line.
        app = registry.table.app(named: app.route.name) ?? app
        if case .upstream = app.selectUpstream(for: request.affinityKey, excluding: triedUpstreams) {
            app.wakeQueuedRequests()
        }
    }

    /// Whichever copy is free next will do, also one that was tried: what was wrong with it is known to all by then.
    private func enqueueForAnyUpstream() {
        triedUpstreams = []
        enqueue()
    }

    private func resumeFromQueue() {
        guard ticket != nil, downstream != nil else { return app.wakeQueuedRequests() }
        app = registry.table.app(named: app.route.name) ?? app
        start()
    }

    private func leaveQueue() {
        guard let since = queuedSince else { return }
        if let ticket { app.state.queue.remove(ticket) }
        (ticket, queuedSince) = (nil, nil)
        app.state.meter.endRequest()
        app.state.meter.add(.queueTime, .now() - since)
    }
}

// The request's body.
extension ProxyExchange {
    /// Whether the app can take more of it now.
    var isUpstreamWritable: Bool { connection?.isWritable ?? false }
    /// How much of it waits in the write buffer.
    var unsentBytes: Int { hasSentBody ? connection?.unsentBytes ?? 0 : 0 }
    /// Whether the visitor is to send more of it now.
    var needsRequestBody: Bool { !isRequestComplete && isUpstreamWritable }

    func sendBody(_ content: ByteBuffer) {
        hasSentBody = true
        lastActivity = .now()
        upstream?.meter.add(.bytesReceived, content.readableBytes)
        if isUpgraded { connection?.sendRaw(content) } else { connection?.sendBody(content) }
    }

    func flushRequest() { connection?.flush() }

    func endRequest() {
        isRequestComplete = true
        lastActivity = .now()
        connection?.endRequest()
    }
}

// The answer.
extension ProxyExchange {
    var isDownstreamWritable: Bool { downstream?.canWriteResponse(of: self) ?? false }

    /// The visitor can take more again.
    func resumeReading() { connection?.resumeReading() }

    func didReceiveHead(_ head: UpstreamResponseHead) {
        (hasResponseStarted, lastActivity, isUpgraded) = (true, .now(), head.status == 101)
        upstream?.meter.recordResponse(head.status, after: lastActivity - arrivalTime)
        downstream?.writeResponseHead(request.isPasswordProtected ? head.withPrivateCaching : head, of: self)
    }

    func didReceiveBody(_ content: ByteBuffer) {
        lastActivity = .now()
        upstream?.meter.add(.bytesSent, content.readableBytes)
        downstream?.writeResponseBody(content, of: self)
    }

    func didCompleteRead() { downstream?.flushResponse(self) }

    func didFinishResponse() {
        if let connection, connection.isIdle { pool.checkIn(connection) }
        if !isUpgraded {
            upstream?.meter.add(.completed)
            upstream?.meter.add(.totalTime, lastActivity - arrivalTime)
        }
        releaseUpstream(isFailure: false)
        let downstream = downstream
        (self.downstream, connection) = (nil, nil)
        downstream?.finishResponse(self)
    }

    func didFail(_ problem: UpstreamProblem, wasReused: Bool) {
        connection = nil
        // An app may end a connection that waits at any time. Whether it is well shows with a new one.
        let isStale = wasReused && isRetryable
        guard isStale || acquireRetry() else { return fail(.connectionBroken) }
        guard isStale, let upstream else {
            failedAttempts += 1
            return retryNextUpstream(nil)
        }
        connect(to: upstream, isReconnect: true)
    }

    func upstreamDidBecomeWritable() { downstream?.resumeReading(self) }
}
