internal import NIOCore
internal import Wire

/// What connections need to know; the same on each event loop.
struct ServerSettings: Sendable {
    var requests = RequestLimits()
    /// A body of at most so many bytes is read and dropped; with a larger one, the connection ends.
    var drainedBody: UInt64 = 64 << 10
    var maximumConnections = 2048
    /// How many of them one visitor may have.
    var maximumPerVisitor = 256
    /// How many bytes of their responses the clients of one event loop may leave in memory.
    var unread = 16 << 20
    /// What HTTP/2 connections may borrow for request bodies, on all event loops together.
    var requestBodies = MemoryAllowance(16 << 20)
    /// The largest upload in bytes.
    var upload: UInt64 = 4 << 30
    var deadlines = Deadlines()
    /// Finds out who the visitor is behind a proxy.
    var forwarding = ForwardedVisitor(trusted: [])
    /// Who wants to know of each request.
    var accessLog: (@Sendable (AccessEntry) -> Void)?
    /// Who counts visits.
    var visits: VisitBook?
    /// Whether browsers are told to use only HTTPS from now on.
    var wantsHTTPS = false
    /// How many event loops there are.
    var loops = 1
    /// The apps behind this server.
    var apps = Apps()
}

/// What the connections on one event loop share. It belongs to that loop: no lock, no other thread.
final class LoopState {
    let settings: ServerSettings
    let responder: Responder
    let counters: LoopCounters
    let eventLoop: any EventLoop
    let spare = SpareBuffer()
    let appConnections: AppConnections
    var visits: WaitingVisits
    private(set) var isStopping = false
    private(set) var isDraining = false
    private var common: CommonLines
    private let capacity: ConnectionCapacity
    /// With the visitors on whom they count.
    private var connections: [ObjectIdentifier: (connection: any ServedConnection, visitor: IPAddress?)] = [:]
    private var sweep: Scheduled<Void>?
    private var drainEnd: Scheduled<Void>?
    private var emptied: [EventLoopPromise<Void>] = []

    init(
        settings: ServerSettings, responder: Responder, counters: LoopCounters, capacity: ConnectionCapacity,
        eventLoop: any EventLoop
    ) {
        self.settings = settings
        visits = WaitingVisits(for: settings.visits)
        appConnections = AppConnections(
            to: settings.apps, on: eventLoop, atMost: max(16, settings.maximumConnections / max(1, settings.loops)),
            knowsTime: responder.endpoints.node.knowsTime)
        self.responder = responder
        self.counters = counters
        self.capacity = capacity
        self.eventLoop = eventLoop
        common = CommonLines(responder.endpoints.node, wantsHTTPS: settings.wantsHTTPS)
    }

    /// Whether each response is the last on its connection.
    var isClosing: Bool { isStopping || isDraining }

    /// `X-Served-By`, and `Date` if it is known, as of now.
    func commonLines(isSecure: Bool) -> ByteBuffer {
        common.refresh()
        return isSecure ? common.secureBytes : common.bytes
    }

    /// Whether the common lines have the time.
    var knowsTime: Bool {
        common.refresh()
        return common.hasDate
    }

    /// The same for HTTP/2. `tellsOfHTTPS`: the response says itself for how long browsers are to use HTTPS.
    func commonFields(but tellsOfHTTPS: Bool = false) -> ByteBuffer {
        common.refresh()
        return tellsOfHTTPS ? common.plainFields : common.fields
    }

    /// Takes a connection in; false if there are too many.
    func add(_ connection: any ServedConnection, of visitor: Visitor) -> Bool {
        // All visitors of a proxy have its address.
        let isShared = visitor.isThisNode || visitor.address.map(settings.forwarding.isTrusted) ?? true
        let counted = isShared ? nil : visitor.address?.visitorNetwork
        guard capacity.take(isOwn: visitor.isThisNode, of: counted) else {
            counters.countRefused()
            return false
        }
        connections[ObjectIdentifier(connection)] = (connection, counted)
        counters.countOpened()
        if sweep == nil { scheduleSweep() }
        return true
    }

    /// The same connection is looked after by another one from now on.
    func replace(_ former: any ServedConnection, with connection: any ServedConnection) {
        guard let known = connections.removeValue(forKey: ObjectIdentifier(former)) else { return }
        connections[ObjectIdentifier(connection)] = (connection, known.visitor)
    }

    func remove(_ connection: any ServedConnection) {
        guard let known = connections.removeValue(forKey: ObjectIdentifier(connection)) else { return }
        capacity.giveBack(of: known.visitor)
        counters.countClosed()
        guard connections.isEmpty else { return }
        visits.handOver()
        counters.setInFlight(0)
        if isClosing { appConnections.close() }
        restIfIdle()
        for promise in emptied { promise.succeed() }
        emptied = []
    }

    /// With nothing open, there is no timer: an idle node sleeps. Connections to apps wait a few seconds for the next visitor.
    private func restIfIdle() {
        guard connections.isEmpty, appConnections.isEmpty else { return }
        sweep?.cancel()
        sweep = nil
    }

    private func scheduleSweep() {
        let tick = isClosing ? Deadlines.tickWhenClosing : settings.deadlines.tick
        sweep = eventLoop.assumeIsolated().scheduleTask(in: tick) { self.checkDeadlines() }
    }

    private func checkDeadlines() {
        // Before the connections: the last one to end cancels it.
        scheduleSweep()
        let now = NIODeadline.now()
        for connection in present { connection.checkDeadlines(now) }
        appConnections.sweep(now)
        limitUnread()
        countInFlight()
        visits.handOver()
        restIfIdle()
    }

    /// All connections that are there now: to end one changes the table.
    private var present: [any ServedConnection] { connections.values.map(\.connection) }

    /// Ends those that have taken nothing for longest, until the others have room.
    private func limitUnread() {
        let waiting = present.map { (connection: $0, bytes: $0.unread) }.filter { $0.bytes > 0 }
        var sum = waiting.reduce(0) { $0 + $1.bytes }
        guard sum > settings.unread else { return }
        for (connection, bytes) in waiting.sorted(by: { $0.connection.lastTaken < $1.connection.lastTaken }) {
            counters.countTimeout()
            connection.abort()
            sum -= bytes
            if sum <= settings.unread { return }
        }
    }

    private func countInFlight() { counters.setInFlight(connections.values.count { $0.connection.isBusy }) }

    /// Every connection ends with what it is doing now or next, and the idle ones at once. Those that were there are
    /// ended when `limit` has passed, if there is one; new ones are served.
    func beginDrain(within limit: TimeAmount?) {
        if !isDraining { closeWhatIsIdle() }
        isDraining = true
        guard let limit, drainEnd == nil else { return }
        let present = present
        drainEnd = eventLoop.assumeIsolated().scheduleTask(in: limit) {
            for connection in present { connection.abort() }
        }
    }

    /// Connections may stay open again.
    func endDrain() {
        isDraining = false
        drainEnd?.cancel()
        drainEnd = nil
    }

    /// Ends the connections on which nothing is under way: there are no descriptors left for new ones.
    func endIdle() { for connection in present where !connection.isBusy { connection.stop() } }

    private func closeWhatIsIdle() {
        for connection in present { connection.stop() }
        appConnections.close()
        countInFlight()
        sweep?.cancel()
        scheduleSweep()
        restIfIdle()
    }

    /// Lets each connection finish what it is doing. The result comes when none is left.
    func stop() -> EventLoopFuture<Void> {
        isStopping = true
        closeWhatIsIdle()
        guard !connections.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
        let promise = eventLoop.makePromise(of: Void.self)
        emptied.append(promise)
        return promise.futureResult
    }

    /// Ends each connection, whatever it is doing.
    func closeAll() {
        for connection in present { connection.abort() }
    }
}
