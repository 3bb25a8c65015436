internal import Balancing
internal import Exchange
internal import Glibc
internal import NIOCore
internal import Wire

/// The connections from one event loop to apps. Those that wait for a request are used again.
final class AppConnections {
    let eventLoop: any EventLoop
    let flushes = FlushBatch()
    private let apps: Apps
    /// Each list belongs to one ``ServedCopy``, which its connections keep alive.
    private var idle: [ObjectIdentifier: IdleConnections] = [:]
    /// How many there are, and how many there may be: each takes a descriptor.
    private var count = 0
    private let limit: Int
    /// Whether the server knows the time, so that visitors need not hear what apps take it to be.
    private let knowsTime: () -> Bool
    /// Requests whose copy may vanish without a word. They are looked at again and again until it answers.
    private var watched: [ObjectIdentifier: AppExchange] = [:]
    private var watch: (end: NIODeadline, task: Scheduled<Void>)?

    /// So many wait for requests to one copy.
    private static let most = 64
    /// A request that must not come twice uses no connection that has waited longer: the app may be about to end it.
    private static let certain = TimeAmount.milliseconds(500)
    /// Between two looks at what may have vanished: somebody waits for an answer, or has a part of it.
    private static let pause = (urgent: TimeAmount.milliseconds(50), usual: TimeAmount.seconds(1))

    init(to apps: Apps, on eventLoop: any EventLoop, atMost limit: Int, knowsTime: @escaping () -> Bool) {
        (self.apps, self.eventLoop, self.limit, self.knowsTime) = (apps, eventLoop, limit, knowsTime)
    }

    /// One that is there already; nil if none is. `isRepeatable`: the request may be sent again if the app has just ended it.
    func take(to copy: ServedCopy, isRepeatable: Bool) -> AppConnection? {
        guard let waiting = idle[ObjectIdentifier(copy)], !waiting.connections.isEmpty else { return nil }
        let now = NIODeadline.now()
        while let connection = waiting.connections.popLast() {
            let waited = now - connection.idleSince
            if connection.isIdle, waited < connection.keptFor, isRepeatable || waited < Self.certain {
                return connection
            }
            connection.close()
        }
        return nil
    }

    /// It waits for the next request.
    func keep(_ connection: AppConnection) {
        let key = ObjectIdentifier(connection.copy)
        guard let waiting = idle[key] else { return idle[key] = IdleConnections(connection) }
        guard waiting.connections.count < Self.most else { return connection.close() }
        waiting.connections.append(connection)
    }

    /// Whether none waits for a request.
    var isEmpty: Bool { idle.isEmpty }

    /// Ends those that have waited for long, and those to a copy that rests: its node waits until none is left.
    func sweep(_ now: NIODeadline) {
        for (copy, waiting) in idle {
            let isResting = waiting.connections.first.map { apps.table.isResting($0.copy) } ?? false
            let kept = waiting.connections.filter { !isResting && $0.isIdle && now - $0.idleSince < $0.keptFor }
            guard kept.count < waiting.connections.count || kept.isEmpty else { continue }
            for connection in waiting.connections where !kept.contains(where: { $0 === connection }) {
                connection.close()
            }
            if kept.isEmpty { idle[copy] = nil } else { waiting.connections = kept }
        }
    }

    /// Ends all that wait.
    func close() {
        let all = idle.values.flatMap(\.connections)
        idle = [:]
        for connection in all { connection.close() }
    }

    /// Makes a new one.
    func open(
        to copy: ServedCopy, within limit: TimeAmount, _ done: @escaping (Result<AppConnection, NoConnection>) -> Void
    ) {
        if count >= self.limit {
            // They are gone a moment later.
            let freed = idle.values.reduce(0) { $0 + $1.connections.count(where: \.isIdle) }
            close()
            guard count - freed < self.limit else { return done(.failure(.busy)) }
        }
        count += 1
        let began = NIODeadline.now()
        connect(to: copy.place, within: limit).assumeIsolated().whenComplete { result in
            switch result {
            case .success(let channel):
                let connection = AppConnection(to: copy, keepsDate: !self.knowsTime())
                channel.closeFuture.assumeIsolated().whenComplete { _ in self.count -= 1 }
                // It may have ended already, and would never say so.
                guard channel.isActive, (try? channel.pipeline.syncOperations.addHandler(connection)) != nil else {
                    channel.close(promise: nil)
                    return done(.failure(.copy(.broken)))
                }
                copy.meter.add(.connections)
                copy.meter.add(.connectTime, .now() - began)
                done(.success(connection))
            case .failure(let error):
                self.count -= 1
                copy.meter.add(.failedConnections)
                done(.failure(NoConnection(error)))
            }
        }
    }

    private func connect(to place: AppPlace, within limit: TimeAmount) -> EventLoopFuture<any Channel> {
        switch place {
        case .here(let port): LocalConnection.open(to: port, within: limit, on: eventLoop)
        case .node(let peer, let app):
            apps.exchange?.tunnel(to: peer, app: app, within: limit, on: eventLoop)
                ?? eventLoop.makeFailedFuture(TunnelError.unreachable)
        case .outside(let host): OutsideConnection.open(to: host, within: limit, on: eventLoop)
        }
    }
}

// Requests whose copy may vanish.
extension AppConnections {
    /// Looks at it again and again until ``unwatch(_:)``.
    func watch(_ exchange: AppExchange) {
        watched[ObjectIdentifier(exchange)] = exchange
        scheduleWatch(within: Self.pause.urgent)
    }

    func unwatch(_ exchange: AppExchange) {
        if !watched.isEmpty { watched[ObjectIdentifier(exchange)] = nil }
    }

    private func scheduleWatch(within pause: TimeAmount) {
        let end = NIODeadline.now() + pause
        if let watch, watch.end <= end { return }
        watch?.task.cancel()
        let task = eventLoop.assumeIsolated().scheduleTask(deadline: end) {
            self.watch = nil
            let now = NIODeadline.now()
            for exchange in Array(self.watched.values) { exchange.leaveIfGone(now) }
            guard !self.watched.isEmpty else { return }
            let isUrgent = self.watched.values.contains { !$0.hasAnswer }
            self.scheduleWatch(within: isUrgent ? Self.pause.urgent : Self.pause.usual)
        }
        watch = (end, task)
    }
}

/// The connections to one copy that wait for a request; the last one has waited least.
private final class IdleConnections {
    var connections: [AppConnection]

    init(_ first: AppConnection) { connections = [first] }
}

/// Why there is no connection to a copy of an app.
enum NoConnection: Error {
    /// Something is wrong with the copy.
    case copy(CopyProblem)
    /// This node has too much to do.
    case busy

    init(_ error: any Error) {
        let code = (error as? IOError)?.errnoCode
        if let code, [EMFILE, ENFILE, ENOMEM, ENOBUFS, EADDRNOTAVAIL, EAGAIN].contains(code) {
            self = .busy
        } else {
            self = .copy(CopyProblem(error))
        }
    }
}

extension CopyProblem {
    /// Why a copy could not be reached.
    init(_ error: any Error) {
        switch error {
        case let problem as CopyProblem: self = problem
        case TunnelError.silent, ChannelError.connectTimeout: self = .silent
        case TunnelError.unreachable: self = .broken
        default: self = .refused
        }
    }
}
