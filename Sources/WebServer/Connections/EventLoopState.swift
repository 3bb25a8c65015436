internal import NIOCore
internal import Wire

/// What connections need to know; the same on each event loop.
struct ServerSettings: Sendable {
    var requestLimits = RequestLimits()
    /// A body of at most so many bytes is read and dropped; with a larger one, the connection ends.
    var maxSkippedBodySize: UInt64 = 64 << 10
    var maxConnections = 2048
    /// How many of them one visitor may have.
    var maxConnectionsPerClient = 256
    /// How many bytes of their responses the clients of one event loop may leave in memory.
    var maxBufferedBytes = 16 << 20
    /// What HTTP/2 connections may borrow for request bodies, on all event loops together.
    var requestBodyQuota = MemoryQuota(16 << 20)
    /// The largest upload in bytes.
    var maxUploadSize: UInt64 = 4 << 30
    var timeouts = ConnectionTimeouts()
    /// Finds out who the visitor is behind a proxy.
    var clientResolver = ForwardedClientResolver(trusted: [])
    /// Who wants to know of each request.
    var accessLog: (@Sendable (AccessLogEntry) -> Void)?
    /// Who counts visits.
    var visits: VisitStatistics?
    /// Whether browsers are told to use only HTTPS from now on.
    var sendsHSTS = false
    /// How many event loops there are.
    var eventLoopCount = 1
    /// The apps behind this server.
    var apps = AppRegistry()
}

/// What the connections on one event loop share. It belongs to that loop: no lock, no other thread.
final class EventLoopState {
    let settings: ServerSettings
    let responder: Responder
    let counters: EventLoopCounters
    let eventLoop: any EventLoop
    let reusableBuffer = ReusableBuffer()
    let upstreamPool: UpstreamConnectionPool
    var visits: VisitBuffer
    private(set) var isStopping = false
    private(set) var isDraining = false
    private var commonHeaders: CommonHeaders
    private let connectionLimiter: ConnectionLimiter
    /// With the visitors on whom they count.
    private var connections: [ObjectIdentifier: (connection: any ServedConnection, visitor: IPAddress?)] = [:]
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
            atMost: max(16, settings.maxConnections / max(1, settings.eventLoopCount)),
            knowsTime: responder.endpoints.node.isClockSet)
        self.responder = responder
        self.counters = counters
        self.connectionLimiter = connectionLimiter
        self.eventLoop = eventLoop
        commonHeaders = CommonHeaders(responder.endpoints.node, sendsHSTS: settings.sendsHSTS)
    }

    /// Whether each response is the last on its connection.
    var isClosing: Bool { isStopping || isDraining }

    /// `X-Served-By`, and `Date` if it is known, as of now.
    func commonHeaderLines(isSecure: Bool) -> ByteBuffer {
        commonHeaders.refresh()
        return isSecure ? commonHeaders.http1SecureLines : commonHeaders.http1Lines
    }

    /// Whether the common lines have the time.
    var isClockSet: Bool {
        commonHeaders.refresh()
        return commonHeaders.hasDate
    }

    /// The same for HTTP/2. `hasOwnHSTS`: the response says itself for how long browsers are to use HTTPS.
    func commonHTTP2Fields(omittingHSTS hasOwnHSTS: Bool = false) -> ByteBuffer {
        commonHeaders.refresh()
        return hasOwnHSTS ? commonHeaders.http2FieldsWithoutHSTS : commonHeaders.http2Fields
    }

    /// Takes a connection in; false if there are too many.
    func register(_ connection: any ServedConnection, of client: ClientInfo) -> Bool {
        // All visitors of a proxy have its address.
        let isExempt = client.isThisNode || client.address.map(settings.clientResolver.isTrusted) ?? true
        let network = isExempt ? nil : client.address?.clientNetwork
        guard connectionLimiter.acquire(isThisNode: client.isThisNode, for: network) else {
            counters.countRefused()
            return false
        }
        connections[ObjectIdentifier(connection)] = (connection, network)
        counters.countOpened()
        if sweepTask == nil { scheduleSweep() }
        return true
    }

    /// The same connection is looked after by another one from now on.
    func replace(_ former: any ServedConnection, with connection: any ServedConnection) {
        guard let known = connections.removeValue(forKey: ObjectIdentifier(former)) else { return }
        connections[ObjectIdentifier(connection)] = (connection, known.visitor)
    }

    func unregister(_ connection: any ServedConnection) {
        guard let known = connections.removeValue(forKey: ObjectIdentifier(connection)) else { return }
        connectionLimiter.release(for: known.visitor)
        counters.countClosed()
        guard connections.isEmpty else { return }
        visits.flush()
        counters.setInFlight(0)
        if isClosing { upstreamPool.closeIdleConnections() }
        stopSweepIfIdle()
        for promise in allClosedPromises { promise.succeed() }
        allClosedPromises = []
    }

    /// With nothing open, there is no timer: an idle node sleeps. Connections to apps wait a few seconds for the next visitor.
    private func stopSweepIfIdle() {
        guard connections.isEmpty, upstreamPool.isEmpty else { return }
        sweepTask?.cancel()
        sweepTask = nil
    }

    private func scheduleSweep() {
        let interval = isClosing ? ConnectionTimeouts.sweepIntervalWhileClosing : settings.timeouts.sweepInterval
        sweepTask = eventLoop.assumeIsolated().scheduleTask(in: interval) { self.sweep() }
    }

    private func sweep() {
        // Before the connections: the last one to end cancels it.
        scheduleSweep()
        let now = NIODeadline.now()
        for connection in openConnections { connection.checkDeadlines(now) }
        upstreamPool.evictIdleConnections(now)
        enforceBufferLimit()
        updateInFlightCount()
        visits.flush()
        stopSweepIfIdle()
    }

    /// All connections that are there now: to end one changes the table.
    private var openConnections: [any ServedConnection] { connections.values.map(\.connection) }

    /// Ends those that have taken nothing for longest, until the others have room.
    private func enforceBufferLimit() {
        let buffering = openConnections.map { (connection: $0, bytes: $0.bufferedByteCount) }.filter { $0.bytes > 0 }
        var sum = buffering.reduce(0) { $0 + $1.bytes }
        guard sum > settings.maxBufferedBytes else { return }
        for (connection, bytes) in buffering.sorted(by: {
            $0.connection.lastReadProgress < $1.connection.lastReadProgress
        }) {
            counters.countTimeout()
            connection.abort()
            sum -= bytes
            if sum <= settings.maxBufferedBytes { return }
        }
    }

    private func updateInFlightCount() { counters.setInFlight(connections.values.count { $0.connection.isBusy }) }

    /// Every connection ends with what it is doing now or next, and the idle ones at once. Those that were there are
    /// ended when `limit` has passed, if there is one; new ones are served.
    func beginDrain(within gracePeriod: TimeAmount?) {
        if !isDraining { beginGracefulClose() }
        isDraining = true
        guard let gracePeriod, drainTimeoutTask == nil else { return }
        let draining = openConnections
        drainTimeoutTask = eventLoop.assumeIsolated().scheduleTask(in: gracePeriod) {
            for connection in draining { connection.abort() }
        }
    }

    /// Connections may stay open again.
    func endDrain() {
        isDraining = false
        drainTimeoutTask?.cancel()
        drainTimeoutTask = nil
    }

    /// Ends the connections on which nothing is under way: there are no descriptors left for new ones.
    func closeIdleConnections() { for connection in openConnections where !connection.isBusy { connection.stop() } }

    private func beginGracefulClose() {
        for connection in openConnections { connection.stop() }
        upstreamPool.closeIdleConnections()
        updateInFlightCount()
        sweepTask?.cancel()
        scheduleSweep()
        stopSweepIfIdle()
    }

    /// Lets each connection finish what it is doing. The result comes when none is left.
    func stop() -> EventLoopFuture<Void> {
        isStopping = true
        beginGracefulClose()
        guard !connections.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
        let promise = eventLoop.makePromise(of: Void.self)
        allClosedPromises.append(promise)
        return promise.futureResult
    }

    /// Ends each connection, whatever it is doing.
    func abortAll() {
        for connection in openConnections { connection.abort() }
    }
}
