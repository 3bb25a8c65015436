internal import Balancing
internal import HTTPCore
package import NIOCore
internal import Wire

/// One proxied request and its response. It selects an upstream, and retries on another if that one fails.
package final class ProxyExchange: UpstreamConnectionDelegate {
    private(set) var app: ProxiedApp
    package let request: UpstreamRequest
    /// The downstream HTTP/2 stream; 0 for HTTP/1.
    package let streamID: UInt32
    let registry: AppRegistry
    let pool: UpstreamConnectionPool
    private(set) var downstream: (any Downstream)?
    var connection: UpstreamConnection?
    /// The upstream that is handling the request.
    private(set) var upstream: Upstream?
    /// The entry in the app's request queue, while the request is queued.
    private(set) var ticket: PendingRequestQueue.Ticket?
    private(set) var queuedSince: NIODeadline?
    /// The upstream whose attempt just failed, until the next one is selected.
    private var failedUpstream: Upstream?
    private(set) var tried = TriedUpstreams()
    /// How many attempts failed after the request was sent and before a response started.
    var failedAttempts = 0
    /// Whether the upstream may have received part of the request body.
    private(set) var hasSentBody = false
    /// Private, with getters, because each access to a `package` variable gets a runtime exclusivity check.
    private var progress = (isRequestComplete: false, hasResponseStarted: false, isUpgraded: false)
    /// When data was last sent to or received from the upstream.
    private(set) var lastActivity: NIODeadline
    private let arrivalTime: NIODeadline
    /// False for the cluster's own checks, which the app's statistics and the round-robin order leave out.
    private var isCounted = true

    private var meter: UpstreamMeter? { isCounted ? upstream?.meter : nil }
    package var route: AppRoute { app.route }
    package var isRequestComplete: Bool { progress.isRequestComplete }
    package var hasResponseStarted: Bool { progress.hasResponseStarted }
    /// Whether the connection has switched protocols after a 101 response.
    package var isUpgraded: Bool { progress.isUpgraded }

    /// How long a remote host may take to accept a connection or acknowledge data before another upstream is tried.
    static let failoverTimeout = TimeAmount.milliseconds(200)
    /// How long an external server is avoided after a failure.
    private static let externalCooldown = TimeAmount.seconds(10)

    init(
        _ request: UpstreamRequest, for app: ProxiedApp, of registry: AppRegistry, over pool: UpstreamConnectionPool,
        to downstream: any Downstream, streamID: UInt32 = 0, arrival: NIODeadline = .now()
    ) {
        (self.request, self.app, self.registry, self.pool) = (request, app, registry, pool)
        (self.downstream, self.streamID, arrivalTime, lastActivity) = (downstream, streamID, arrival, arrival)
        progress.isRequestComplete = request.body == .none
    }

    /// Leaves the request out of the app's statistics. Call it before `start`.
    package func excludeFromStatistics() { isCounted = false }

    /// Selects an upstream and sends the request, or queues the request if all upstreams are busy.
    package func start() {
        // Don't overtake requests that are already queued.
        if ticket == nil, app.balancer.maxInFlight < .max, !app.state.queue.isEmpty { return enqueue() }
        switch app.selectUpstream(for: request.clientAddress, excluding: tried.excluded, rotates: isCounted) {
        // A backup is only for when no node can answer.
        case .upstream(let upstream) where upstream.node == nil && tried.readmitSlow(): start()
        case .upstream(let upstream): send(to: upstream)
        case .allBusy: enqueueForAnyUpstream()
        case .unavailable where tried.readmitSlow(): start()
        case .unavailable where (app.isUpdating || app.balancer.expectsUpstream) && failedAttempts == 0:
            enqueueForAnyUpstream()
        case .unavailable: fail(failedAttempts > 0 ? .connectionBroken : .noHealthyUpstream)
        }
    }

    /// Takes an in-flight slot at `upstream`, and sends the request over a pooled or a new connection.
    private func send(to upstream: Upstream) {
        // A request from another home never goes on to a backup. That home tries the remaining ones itself.
        if request.isFromHome, upstream.node == nil { return fail(.noHealthyUpstream) }
        if case .external = upstream.address, request.hopCount >= UpstreamRequest.maxHopCount {
            return fail(.loopDetected)
        }
        let limit = upstream.node == nil ? .max : app.balancer.maxInFlight
        guard upstream.meter.beginRequest(isCounted ? .requests : nil, atMost: limit) else {
            return enqueue()
        }
        ticket = nil
        leaveQueue()
        if isCounted { failedUpstream?.meter.add(.retries) }
        (failedUpstream, self.upstream) = (nil, upstream)
        let isReplayable = request.isIdempotent && request.body == .none
        if failedAttempts == 0, let connection = pool.checkOut(to: upstream, isRetryable: isReplayable) {
            return startRequest(over: connection)
        }
        connect(to: upstream)
    }

    /// Opens a new connection. `isReconnect` means that a pooled connection to the same upstream has just failed.
    private func connect(to upstream: Upstream, isReconnect: Bool = false) {
        let timeout = TimeAmount(app.route.connectTimeout)
        let usesShortTimeout = tried.allowsShortTimeout(for: upstream, of: app)
        let tcpTimeout = usesShortTimeout ? min(timeout, Self.failoverTimeout) : timeout
        // A peer that is only slow with its TLS handshakes must keep the clients whose sessions it has.
        let tlsTimeout = app.route.policy == .roundRobin || app.route.isSiteRelay ? tcpTimeout : timeout
        pool.openConnection(to: upstream, within: tcpTimeout, handshakeTimeout: tlsTimeout) { result in
            guard self.downstream != nil else {
                if case .success(let connection) = result { connection.close() }
                return
            }
            switch result {
            case .success(let connection): self.startRequest(over: connection)
            case .failure(.resourcesExhausted): self.fail(.nodeOverloaded)
            // The host may just be slow, so it isn't marked down and can get the next request.
            case .failure(.upstream(.timedOut)) where usesShortTimeout:
                self.tried.markSlow(upstream)
                self.retryNextUpstream(nil)
            case .failure(.upstream(let problem)):
                // The earlier connection was not merely stale: the upstream died while handling this request.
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
        // On a retry, the downstream won't signal the end of the request again.
        if isRequestComplete { connection.endRequest() } else { downstream?.resumeReading(self) }
    }

    /// Releases the current upstream and selects another. A non-nil `problem` marks the current one as down.
    func retryNextUpstream(_ problem: UpstreamProblem?, isHostUnreachable: Bool = false) {
        guard let upstream else { return }
        if let problem {
            registry.markFailed(upstream, of: app.route.name, problem, isHostUnreachable: isHostUnreachable)
        }
        if upstream.node == nil { upstream.meter.startCooldown(for: Self.externalCooldown, because: problem) }
        releaseUpstream(isFailure: true)
        failedUpstream = upstream
        tried.exclude(upstream)
        app = registry.table.app(named: app.route.name) ?? app
        start()
    }

    /// Frees this request's in-flight slot at its upstream, and wakes a queued request.
    private func releaseUpstream(isFailure: Bool) {
        pool.stopMonitoring(self)
        guard let upstream else { return }
        self.upstream = nil
        upstream.meter.endRequest()
        if isFailure, isCounted { upstream.meter.add(.failures) }
        app.wakeQueuedRequests()
    }

    /// Ends the exchange with an error page, or aborts the response if it has started.
    func fail(_ failure: ProxyFailure) {
        // A failure at an upstream is counted on that upstream's meter instead.
        if upstream == nil, failedUpstream == nil, isCounted { app.state.meter.add(.rejected) }
        releaseUpstream(isFailure: true)
        leaveQueue()
        registry.reportFailure(failure, of: app.route)
        let downstream = downstream
        (self.downstream, connection) = (nil, nil)
        if hasResponseStarted { downstream?.abortResponse(self) } else { downstream?.sendErrorResponse(self, failure) }
    }

    /// Cancels the exchange because the downstream is gone.
    package func cancel() {
        downstream = nil
        if !isUpgraded { meter?.add(.abandoned) }
        releaseUpstream(isFailure: false)
        leaveQueue()
        connection?.close()
        connection = nil
    }
}

// Queueing while no upstream has capacity.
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
        // An upstream may have become free just before this request joined the queue.
        app = registry.table.app(named: app.route.name) ?? app
        if case .upstream = app.selectUpstream(for: request.clientAddress, excluding: tried.excluded, rotates: false) {
            app.wakeQueuedRequests()
        }
    }

    /// Queues for any upstream, including those already tried: the load balancer knows of their failures by then.
    private func enqueueForAnyUpstream() {
        tried.readmitAll()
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

// The request body.
extension ProxyExchange {
    /// Whether the upstream can accept more of the request body now.
    package var isUpstreamWritable: Bool { connection?.isWritable ?? false }
    /// The request body bytes in the upstream connection's write buffer.
    package var unsentBytes: Int { hasSentBody ? connection?.unsentBytes ?? 0 : 0 }
    /// Whether the request body is incomplete and the upstream is ready for more.
    package var needsRequestBody: Bool { !isRequestComplete && isUpstreamWritable }

    /// Writes a part of the request body, or bytes of an upgraded protocol, without flushing.
    package func sendBody(_ content: ByteBuffer) {
        hasSentBody = true
        lastActivity = .now()
        meter?.add(.bytesReceived, content.readableBytes)
        if isUpgraded { connection?.sendRaw(content) } else { connection?.sendBody(content) }
    }

    package func flushRequest() { connection?.flush() }

    package func endRequest() {
        progress.isRequestComplete = true
        lastActivity = .now()
        connection?.endRequest()
    }
}

// The response.
extension ProxyExchange {
    var isDownstreamWritable: Bool { downstream?.canWriteResponse(of: self) ?? false }

    /// Resumes reading from the upstream after downstream backpressure has eased.
    package func resumeReading() { connection?.resumeReading() }

    func didReceiveHead(_ head: UpstreamResponseHead) {
        (progress.hasResponseStarted, lastActivity, progress.isUpgraded) = (true, .now(), head.status == 101)
        meter?.recordResponse(head.status, after: lastActivity - arrivalTime)
        let head = head.hasServedFrom && registry.hasHomeName ? head.withoutServedFrom : head
        downstream?.writeResponseHead(request.isPasswordProtected ? head.withPrivateCaching : head, of: self)
    }

    func didReceiveBody(_ content: ByteBuffer) {
        lastActivity = .now()
        meter?.add(.bytesSent, content.readableBytes)
        downstream?.writeResponseBody(content, of: self)
    }

    func didCompleteRead() { downstream?.flushResponse(self) }

    func didFinishResponse() {
        if let connection, connection.isIdle { pool.checkIn(connection) }
        if !isUpgraded {
            meter?.add(.completed)
            meter?.add(.totalTime, lastActivity - arrivalTime)
        }
        releaseUpstream(isFailure: false)
        let downstream = downstream
        (self.downstream, connection) = (nil, nil)
        downstream?.finishResponse(self)
    }

    func didFail(_ problem: UpstreamProblem, wasReused: Bool) {
        connection = nil
        // An upstream may close an idle connection at any time. Only a new connection shows whether it is healthy.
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
