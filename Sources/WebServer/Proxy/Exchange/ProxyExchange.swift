internal import Balancing
internal import NIOCore
internal import Wire

/// One request on its way to an app and back. If a copy can't be reached, another one gets it.
final class AppExchange: AppListener {
    private(set) var app: ServedApp
    let request: AppRequest
    /// For the one who asks on behalf of several.
    let stream: UInt32
    let apps: Apps
    let connections: AppConnections
    private(set) var visitor: (any AppVisitor)?
    var connection: AppConnection?
    /// The copy that has the request.
    private(set) var copy: ServedCopy?
    private(set) var ticket: WaitingLine.Ticket?
    private(set) var waitingSince: NIODeadline?
    /// The copy that has failed at it, as long as no other one has it.
    private var former: ServedCopy?
    private(set) var tried: [ObjectIdentifier] = []
    /// How often a copy has broken off before its answer.
    var losses = 0
    /// Whether the app may have seen a part of the request's body.
    private(set) var hasSentBody = false
    private(set) var hasWholeRequest: Bool
    private(set) var hasAnswer = false
    /// Whether both sides speak another protocol now.
    private(set) var isOpen = false
    /// When the app last said something, or was asked.
    private(set) var lastWord: NIODeadline
    private let beganAt: NIODeadline

    /// How long a computer that is there may take to accept a connection, or to acknowledge what it was sent. Then another one is asked.
    static let patience = TimeAmount.milliseconds(200)
    /// How long a server outside the cluster gets nothing when it has failed.
    private static let rest = TimeAmount.seconds(10)

    init(
        _ request: AppRequest, for app: ServedApp, of apps: Apps, over connections: AppConnections,
        to visitor: any AppVisitor, stream: UInt32 = 0, arrival: NIODeadline = .now()
    ) {
        (self.request, self.app, self.apps, self.connections) = (request, app, apps, connections)
        (self.visitor, self.stream, beganAt, lastWord) = (visitor, stream, arrival, arrival)
        hasWholeRequest = request.body == .none
    }

    /// Gives the request to the copy that is next.
    func start() {
        // Whoever came first goes first.
        if ticket == nil, app.copies.limit < .max, !app.state.line.isEmpty { return wait() }
        switch app.choose(for: request.visitor, besides: tried) {
        case .copy(let copy): give(to: copy)
        case .busy: waitForCopy()
        case .nobody where app.isChanging && losses == 0: waitForCopy()
        case .nobody: fail(losses > 0 ? .broken : .noCopy)
        }
    }

    private func give(to copy: ServedCopy) {
        if case .outside = copy.place, request.passings >= AppRequest.mostPassings { return fail(.circle) }
        guard copy.meter.begin(atMost: copy.node == nil ? .max : app.copies.limit) else { return wait() }
        ticket = nil
        endWait()
        former?.meter.add(.repeats)
        (former, self.copy) = (nil, copy)
        let canComeTwice = request.isRepeatable && request.body == .none
        if losses == 0, let connection = connections.take(to: copy, isRepeatable: canComeTwice) {
            return begin(over: connection)
        }
        connect(to: copy)
    }

    private func connect(to copy: ServedCopy, isAgain: Bool = false) {
        let limit = TimeAmount(app.route.connectTimeout)
        // Whoever isn't there says nothing at all.
        let isHasty = copy.place.canVanish && app.hasOther(than: copy, besides: tried)
        connections.open(to: copy, within: isHasty ? min(limit, Self.patience) : limit) { result in
            guard self.visitor != nil else {
                if case .success(let connection) = result { connection.close() }
                return
            }
            switch result {
            case .success(let connection): self.begin(over: connection)
            case .failure(.busy): self.fail(.busy)
            // A computer that is only slow gets its next chance with the next request.
            case .failure(.copy(.silent)) where isHasty: self.goElsewhere(nil)
            case .failure(.copy(let problem)):
                // It was no stale connection: the copy has died with this request.
                if isAgain { self.losses += 1 }
                self.goElsewhere(problem)
            }
        }
    }

    private func begin(over connection: AppConnection) {
        self.connection = connection
        lastWord = .now()
        connection.begin(request, for: self, in: connections.flushes)
        if copy?.place.canVanish ?? false { connections.watch(self) }
        // After an attempt that failed, nobody says it again.
        if hasWholeRequest { connection.endRequest() } else { visitor?.goOn(self) }
    }

    /// `problem`: what is wrong with the copy, if something is.
    func goElsewhere(_ problem: CopyProblem?, hasVanished: Bool = false) {
        guard let copy else { return }
        if let problem { apps.failed(copy, of: app.route.name, problem, hasVanished: hasVanished) }
        if copy.node == nil { copy.meter.rest(for: Self.rest, because: problem) }
        endChoice(isFailure: true)
        former = copy
        tried.append(ObjectIdentifier(copy))
        app = apps.table.app(named: app.route.name) ?? app
        start()
    }

    private func endChoice(isFailure: Bool) {
        connections.unwatch(self)
        guard let copy else { return }
        self.copy = nil
        copy.meter.end()
        if isFailure { copy.meter.add(.failures) }
        app.callWaiting()
    }

    func fail(_ failure: AppFailure) {
        // What a copy has failed at is counted there.
        if copy == nil, former == nil { app.state.meter.add(.turnedAway) }
        endChoice(isFailure: true)
        endWait()
        apps.noteFailure(failure, of: app.route)
        let visitor = visitor
        (self.visitor, connection) = (nil, nil)
        if hasAnswer { visitor?.breakOff(self) } else { visitor?.fail(self, failure) }
    }

    /// The visitor is gone.
    func cancel() {
        visitor = nil
        if !isOpen { copy?.meter.add(.abandoned) }
        endChoice(isFailure: false)
        endWait()
        connection?.close()
        connection = nil
    }
}

// Waiting for a copy that has room.
extension AppExchange {
    private func wait() {
        let me = NIOLoopBound(self, eventLoop: connections.eventLoop)
        let ticket = WaitingLine.Ticket(since: beganAt) {
            me.eventLoop.execute { me.value.tryAgain() }
        }
        self.ticket = ticket
        if waitingSince == nil {
            waitingSince = .now()
            app.state.meter.begin(.queued)
        }
        guard app.state.line.join(ticket) else { return fail(.full) }
        // A copy may have become free just before this one had its place in the line.
        app = apps.table.app(named: app.route.name) ?? app
        if case .copy = app.choose(for: request.visitor, besides: tried) { app.callWaiting() }
    }

    /// Whichever copy is free next will do, also one that was tried: what was wrong with it is known to all by then.
    private func waitForCopy() {
        tried = []
        wait()
    }

    private func tryAgain() {
        guard ticket != nil, visitor != nil else { return app.callWaiting() }
        app = apps.table.app(named: app.route.name) ?? app
        start()
    }

    private func endWait() {
        guard let since = waitingSince else { return }
        if let ticket { app.state.line.leave(ticket) }
        (ticket, waitingSince) = (nil, nil)
        app.state.meter.end()
        app.state.meter.add(.queueTime, .now() - since)
    }
}

// The request's body.
extension AppExchange {
    /// Whether the app can take more of it now.
    var hasRoom: Bool { connection?.isWritable ?? false }
    /// How much of it waits in the write buffer.
    var unsentBytes: Int { hasSentBody ? connection?.unsentBytes ?? 0 : 0 }
    /// Whether the visitor is to send more of it now.
    var isAwaitingRequest: Bool { !hasWholeRequest && hasRoom }

    func send(_ content: ByteBuffer) {
        hasSentBody = true
        lastWord = .now()
        copy?.meter.add(.received, content.readableBytes)
        if isOpen { connection?.sendRaw(content) } else { connection?.send(content) }
    }

    func flushRequest() { connection?.flush() }

    func endRequest() {
        hasWholeRequest = true
        lastWord = .now()
        connection?.endRequest()
    }
}

// The answer.
extension AppExchange {
    var canTakeMore: Bool { visitor?.canTakeMore(of: self) ?? false }

    /// The visitor can take more again.
    func goOn() { connection?.goOn() }

    func appAnswered(_ head: AppAnswerHead) {
        (hasAnswer, lastWord, isOpen) = (true, .now(), head.status == 101)
        copy?.meter.count(head.status, after: lastWord - beganAt)
        visitor?.take(request.isGuarded ? head.keptFromSharedCaches : head, of: self)
    }

    func appSent(_ content: ByteBuffer) {
        lastWord = .now()
        copy?.meter.add(.sent, content.readableBytes)
        visitor?.take(content, of: self)
    }

    func appPauses() { visitor?.flush(self) }

    func appEnded() {
        if let connection, connection.isIdle { connections.keep(connection) }
        if !isOpen {
            copy?.meter.add(.finished)
            copy?.meter.add(.totalTime, lastWord - beganAt)
        }
        endChoice(isFailure: false)
        let visitor = visitor
        (self.visitor, connection) = (nil, nil)
        visitor?.end(self)
    }

    func appFailed(_ problem: CopyProblem, wasReused: Bool) {
        connection = nil
        // An app may end a connection that waits at any time. Whether it is well shows with a new one.
        let isStale = wasReused && isRepeatable
        guard isStale || mayRepeat() else { return fail(.broken) }
        guard isStale, let copy else {
            losses += 1
            return goElsewhere(nil)
        }
        connect(to: copy, isAgain: true)
    }

    func appHasRoom() { visitor?.goOn(self) }
}
