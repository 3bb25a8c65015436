internal import HTTPCore
internal import NIOCore
internal import ReverseProxy
internal import Wire

/// The settings that connections use. Each event loop has a copy.
struct ServerSettings: Sendable {
    var requestLimits = RequestLimits()
    /// An unwanted request body up to this size is read and discarded. A larger one closes the connection.
    var maxSkippedBodySize: UInt64 = 64 << 10
    var maxConnections = 2048
    var maxConnectionsPerClient = 256
    /// The maximum number of bytes buffered for the clients of one event loop.
    var maxBufferedBytes = 16 << 20
    /// The memory that HTTP/2 connections may use for request bodies, across all event loops.
    var requestBodyQuota = MemoryQuota(16 << 20)
    /// The maximum upload size in bytes.
    var maxUploadSize: UInt64 = 4 << 30
    var timeouts = ConnectionTimeouts()
    /// Determines the real client behind a trusted proxy.
    var clientResolver = ForwardedClientResolver(trusted: [])
    /// Receives an entry for each request; nil disables logging.
    var accessLog: (@Sendable (AccessLogEntry) -> Void)?
    /// Collects visit statistics; nil disables them.
    var visits: VisitStatistics?
    /// Whether HTTPS responses carry `Strict-Transport-Security`.
    var sendsHSTS = false
    var eventLoopCount = 1
    /// The apps behind this server.
    var apps = AppRegistry()

    /// The maximum number of upstream connections of one event loop.
    var maxUpstreamConnections: Int { max(16, maxConnections / max(1, eventLoopCount)) }
}

/// The state shared by the connections of one event loop. It is confined to that loop and needs no lock.
final class EventLoopState {
    /// Every request reads this, so it has no run-time exclusivity checks. ``apply(_:)`` runs as its own task on the
    /// loop, and so never overlaps a read.
    @exclusivity(unchecked) private(set) var settings: ServerSettings
    let responder: Responder
    let counters: EventLoopCounters
    let eventLoop: any EventLoop
    let bufferPool = BufferPool()
    let flushBatch: FlushBatch
    let upstreamPool: UpstreamConnectionPool
    var visits: VisitBuffer
    private(set) var isStopping = false
    private(set) var isDraining = false
    private var commonHeaders: CommonHeaders
    private let connectionLimiter: ConnectionLimiter
    /// The open connections, each with the client network whose limit it counts against.
    private var connections: [ObjectIdentifier: (connection: any ServedConnection, clientNetwork: IPAddress?)] = [:]
    private var sweepTask: Scheduled<Void>?
    private var drainTimeoutTask: Scheduled<Void>?
    private var allClosedPromises: [EventLoopPromise<Void>] = []

    init(
        settings: ServerSettings, responder: Responder, counters: EventLoopCounters,
        connectionLimiter: ConnectionLimiter,
        eventLoop: any EventLoop
    ) {
        self.settings = settings
        visits = VisitBuffer(for: settings.visits)
        upstreamPool = UpstreamConnectionPool(
            to: settings.apps, on: eventLoop,
            atMost: settings.maxUpstreamConnections,
            isClockSet: responder.endpoints.node.isClockSet)
        flushBatch = upstreamPool.flushBatch
        self.responder = responder
        self.counters = counters
        self.connectionLimiter = connectionLimiter
        self.eventLoop = eventLoop
        commonHeaders = CommonHeaders(responder.endpoints.node, sendsHSTS: settings.sendsHSTS)
    }

    /// Replaces the settings, also for the connections that are open.
    func apply(_ settings: ServerSettings) {
        self.settings = settings
        upstreamPool.maxConnections = settings.maxUpstreamConnections
        commonHeaders = CommonHeaders(responder.endpoints.node, sendsHSTS: settings.sendsHSTS)
    }

    /// Whether the server is stopping or draining, so that connections close after their next response.
    var isClosing: Bool { isStopping || isDraining }

    /// The current ``CommonHeaders`` as HTTP/1 lines.
    func commonHeaderLines(isSecure: Bool) -> ByteBuffer {
        commonHeaders.refresh()
        return isSecure ? commonHeaders.http1SecureLines : commonHeaders.http1Lines
    }

    /// The current ``CommonHeaders`` for HTTP/2. Pass `omittingHSTS` if the response has its own HSTS header.
    func commonHTTP2Fields(omittingHSTS hasOwnHSTS: Bool = false) -> ByteBuffer {
        commonHeaders.refresh()
        return hasOwnHSTS ? commonHeaders.http2FieldsWithoutHSTS : commonHeaders.http2Fields
    }

    /// Registers a new connection; returns false if a connection limit is reached.
    func register(_ connection: any ServedConnection, of client: ClientInfo) -> Bool {
        // All clients of a proxy share its address, so it is exempt from the per-client limit.
        let isExempt =
            client.isThisNode || client.connector != nil
            || client.address.map(settings.clientResolver.isTrusted) ?? true
        let network = isExempt ? nil : client.address?.clientNetwork
        guard connectionLimiter.acquire(isThisNode: client.isThisNode, for: network) else {
            counters.recordRefusedConnection()
            return false
        }
        connections[ObjectIdentifier(connection)] = (connection, network)
        counters.incrementOpenConnections()
        if let address = client.address, address.isIPv4, address.isPublic {
            responder.endpoints.node.recordPublicClient(connection is ALPNHandler)
        }
        if sweepTask == nil { scheduleSweep() }
        return true
    }

    /// Transfers a connection's registration to a new handler, after the TLS handshake.
    func replace(_ previous: any ServedConnection, with connection: any ServedConnection) {
        guard let entry = connections.removeValue(forKey: ObjectIdentifier(previous)) else { return }
        connections[ObjectIdentifier(connection)] = (connection, entry.clientNetwork)
    }

    func unregister(_ connection: any ServedConnection) {
        guard let entry = connections.removeValue(forKey: ObjectIdentifier(connection)) else { return }
        connectionLimiter.release(for: entry.clientNetwork)
        counters.decrementOpenConnections()
        guard connections.isEmpty else { return }
        visits.flush()
        counters.setBusyConnectionCount(0, fromProxies: 0)
        if isClosing { upstreamPool.closeIdleConnections() }
        stopSweepIfIdle()
        for promise in allClosedPromises { promise.succeed() }
        allClosedPromises = []
    }

    /// Cancels the sweep timer when nothing is open, so that an idle node sleeps. Pooled upstream connections stay open
    /// for a few seconds.
    private func stopSweepIfIdle() {
        guard connections.isEmpty, upstreamPool.isEmpty else { return }
        sweepTask?.cancel()
        sweepTask = nil
    }

    private func scheduleSweep() {
        let interval = isClosing ? ConnectionTimeouts.sweepIntervalWhileClosing : settings.timeouts.sweepInterval
        sweepTask = eventLoop.assumeIsolated().scheduleTask(in: interval) { self.sweep() }
    }

    /// The periodic pass over all connections: enforces timeouts and the buffer limit, and updates the metrics.
    private func sweep() {
        // Reschedule first, so that closing the last connection cancels the new timer.
        scheduleSweep()
        let now = NIODeadline.now()
        for connection in openConnections { connection.checkDeadlines(now) }
        upstreamPool.evictIdleConnections(now)
        enforceBufferLimit()
        updateBusyConnectionCount()
        visits.flush()
        stopSweepIfIdle()
    }

    /// A snapshot of the open connections, safe to iterate while closing them.
    private var openConnections: [any ServedConnection] { connections.values.map(\.connection) }

    /// Aborts the longest-stalled connections until the buffered bytes are within the limit.
    private func enforceBufferLimit() {
        let buffering = openConnections.map { (connection: $0, bytes: $0.bufferedByteCount) }.filter { $0.bytes > 0 }
        var total = buffering.reduce(0) { $0 + $1.bytes }
        guard total > settings.maxBufferedBytes else { return }
        for (connection, bytes) in buffering.sorted(by: {
            $0.connection.lastReadProgress < $1.connection.lastReadProgress
        }) {
            counters.recordTimeout()
            connection.abort()
            total -= bytes
            if total <= settings.maxBufferedBytes { return }
        }
    }

    private func updateBusyConnectionCount() {
        var (busy, fromProxies) = (0, 0)
        for (connection, _) in connections.values where connection.isBusy {
            busy += 1
            // Connectors speak HTTP/1.
            if (connection as? HTTP1Connection)?.client.cameThroughProxy == true { fromProxies += 1 }
        }
        counters.setBusyConnectionCount(busy, fromProxies: fromProxies)
    }

    /// Closes idle connections now, and all others after their next response. New connections are still served.
    ///
    /// Connections that are open now are aborted after `gracePeriod`, unless it is nil.
    func beginDrain(within gracePeriod: TimeAmount?) {
        if !isDraining { beginGracefulClose() }
        isDraining = true
        guard let gracePeriod, drainTimeoutTask == nil else { return }
        let draining = openConnections
        drainTimeoutTask = eventLoop.assumeIsolated().scheduleTask(in: gracePeriod) {
            for connection in draining { connection.abort() }
        }
    }

    /// Stops draining, so that connections are kept alive again.
    func endDrain() {
        isDraining = false
        drainTimeoutTask?.cancel()
        drainTimeoutTask = nil
    }

    /// Closes idle connections to free file descriptors.
    func closeIdleConnections() {
        for connection in openConnections where !connection.isBusy { connection.closeGracefully() }
    }

    /// Closes the idle connections, and restarts the sweep timer.
    private func beginGracefulClose() {
        for connection in openConnections { connection.closeGracefully() }
        upstreamPool.closeIdleConnections()
        updateBusyConnectionCount()
        sweepTask?.cancel()
        scheduleSweep()
        stopSweepIfIdle()
    }

    /// Closes all connections gracefully. The future completes when the last one has closed.
    func stop() -> EventLoopFuture<Void> {
        isStopping = true
        beginGracefulClose()
        guard !connections.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
        let promise = eventLoop.makePromise(of: Void.self)
        allClosedPromises.append(promise)
        return promise.futureResult
    }

    /// Closes all connections immediately.
    func abortAll() {
        for connection in openConnections { connection.abort() }
    }
}
