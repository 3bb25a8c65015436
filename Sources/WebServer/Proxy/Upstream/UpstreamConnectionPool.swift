internal import Balancing
internal import Exchange
internal import Glibc
internal import NIOCore
internal import Wire

/// The connections from one event loop to apps. Those that wait for a request are used again.
final class UpstreamConnectionPool {
    let eventLoop: any EventLoop
    let flushBatch = FlushBatch()
    private let registry: AppRegistry
    /// Each list belongs to one ``Upstream``, which its connections keep alive.
    private var idle: [ObjectIdentifier: IdleConnections] = [:]
    /// How many there are, and how many there may be: each takes a descriptor.
    private var connectionCount = 0
    private let maxConnections: Int
    /// Whether the server knows the time, so that visitors need not hear what apps take it to be.
    private let knowsTime: () -> Bool
    /// Requests whose copy may vanish without a word. They are looked at again and again until it answers.
    private var monitoredExchanges: [ObjectIdentifier: ProxyExchange] = [:]
    private var pollTimer: (end: NIODeadline, task: Scheduled<Void>)?

    /// So many wait for requests to one copy.
    private static let maxIdlePerUpstream = 64
    /// A request that must not come twice uses no connection that has waited longer: the app may be about to end it.
    private static let maxIdleTimeWithoutRetry = TimeAmount.milliseconds(500)
    /// Between two looks at what may have vanished: somebody waits for an answer, or has a part of it.
    private static let pollInterval = (urgent: TimeAmount.milliseconds(50), usual: TimeAmount.seconds(1))

    init(
        to registry: AppRegistry, on eventLoop: any EventLoop, atMost maxConnections: Int,
        knowsTime: @escaping () -> Bool
    ) {
        (self.registry, self.eventLoop, self.maxConnections, self.knowsTime) = (
            registry, eventLoop, maxConnections, knowsTime
        )
    }

    /// One that is there already; nil if none is. `isRetryable`: the request may be sent again if the app has just ended it.
    func checkOut(to upstream: Upstream, isRetryable: Bool) -> UpstreamConnection? {
        guard let list = idle[ObjectIdentifier(upstream)], !list.connections.isEmpty else { return nil }
        let now = NIODeadline.now()
        while let connection = list.connections.popLast() {
            let idleTime = now - connection.idleSince
            if connection.isIdle, idleTime < connection.idleTimeout,
                isRetryable || idleTime < Self.maxIdleTimeWithoutRetry
            {
                return connection
            }
            connection.close()
        }
        return nil
    }

    /// It waits for the next request.
    func checkIn(_ connection: UpstreamConnection) {
        let key = ObjectIdentifier(connection.upstream)
        guard let list = idle[key] else { return idle[key] = IdleConnections(connection) }
        guard list.connections.count < Self.maxIdlePerUpstream else { return connection.close() }
        list.connections.append(connection)
    }

    /// Whether none waits for a request.
    var isEmpty: Bool { idle.isEmpty }

    /// Ends those that have waited for long, and those to a copy that rests: its node waits until none is left.
    func evictIdleConnections(_ now: NIODeadline) {
        for (key, list) in idle {
            let isDraining = list.connections.first.map { registry.table.isDraining($0.upstream) } ?? false
            let kept = list.connections.filter { !isDraining && $0.isIdle && now - $0.idleSince < $0.idleTimeout }
            guard kept.count < list.connections.count || kept.isEmpty else { continue }
            for connection in list.connections where !kept.contains(where: { $0 === connection }) {
                connection.close()
            }
            if kept.isEmpty { idle[key] = nil } else { list.connections = kept }
        }
    }

    /// Ends all that wait.
    func closeIdleConnections() {
        let all = idle.values.flatMap(\.connections)
        idle = [:]
        for connection in all { connection.close() }
    }

    /// Makes a new one.
    func openConnection(
        to upstream: Upstream, within timeout: TimeAmount,
        _ completion: @escaping (Result<UpstreamConnection, UpstreamConnectError>) -> Void
    ) {
        if connectionCount >= self.maxConnections {
            // They are gone a moment later.
            let freed = idle.values.reduce(0) { $0 + $1.connections.count(where: \.isIdle) }
            closeIdleConnections()
            guard connectionCount - freed < self.maxConnections else {
                return completion(.failure(.resourcesExhausted))
            }
        }
        connectionCount += 1
        let startTime = NIODeadline.now()
        connect(to: upstream.address, within: timeout).assumeIsolated().whenComplete { result in
            switch result {
            case .success(let channel):
                let connection = UpstreamConnection(to: upstream, keepsDate: !self.knowsTime())
                channel.closeFuture.assumeIsolated().whenComplete { _ in self.connectionCount -= 1 }
                // It may have ended already, and would never say so.
                guard channel.isActive, (try? channel.pipeline.syncOperations.addHandler(connection)) != nil else {
                    channel.close(promise: nil)
                    return completion(.failure(.upstream(.connectionBroken)))
                }
                upstream.meter.add(.connections)
                upstream.meter.add(.connectTime, .now() - startTime)
                completion(.success(connection))
            case .failure(let error):
                self.connectionCount -= 1
                upstream.meter.add(.failedConnections)
                completion(.failure(UpstreamConnectError(error)))
            }
        }
    }

    private func connect(to address: UpstreamAddress, within timeout: TimeAmount) -> EventLoopFuture<any Channel> {
        switch address {
        case .local(let port): LocalConnection.open(to: port, within: timeout, on: eventLoop)
        case .peer(let peer, let app):
            registry.exchange?.openTunnel(to: peer, app: app, within: timeout, on: eventLoop)
                ?? eventLoop.makeFailedFuture(TunnelError.unreachable)
        case .external(let host): ExternalConnector.open(to: host, within: timeout, on: eventLoop)
        }
    }
}

// Requests whose copy may vanish.
extension UpstreamConnectionPool {
    /// Looks at it again and again until ``stopMonitoring(_:)``.
    func startMonitoring(_ exchange: ProxyExchange) {
        monitoredExchanges[ObjectIdentifier(exchange)] = exchange
        schedulePoll(within: Self.pollInterval.urgent)
    }

    func stopMonitoring(_ exchange: ProxyExchange) {
        if !monitoredExchanges.isEmpty { monitoredExchanges[ObjectIdentifier(exchange)] = nil }
    }

    private func schedulePoll(within delay: TimeAmount) {
        let end = NIODeadline.now() + delay
        if let pollTimer, pollTimer.end <= end { return }
        pollTimer?.task.cancel()
        let task = eventLoop.assumeIsolated().scheduleTask(deadline: end) {
            self.pollTimer = nil
            let now = NIODeadline.now()
            for exchange in Array(self.monitoredExchanges.values) { exchange.checkUpstreamLiveness(now) }
            guard !self.monitoredExchanges.isEmpty else { return }
            let isUrgent = self.monitoredExchanges.values.contains { !$0.hasResponseStarted }
            self.schedulePoll(within: isUrgent ? Self.pollInterval.urgent : Self.pollInterval.usual)
        }
        pollTimer = (end, task)
    }
}

/// The connections to one copy that wait for a request; the last one has waited least.
private final class IdleConnections {
    var connections: [UpstreamConnection]

    init(_ first: UpstreamConnection) { connections = [first] }
}

/// Why there is no connection to a copy of an app.
enum UpstreamConnectError: Error {
    /// Something is wrong with the copy.
    case upstream(UpstreamProblem)
    /// This node has too much to do.
    case resourcesExhausted

    init(_ error: any Error) {
        let code = (error as? IOError)?.errnoCode
        if let code, [EMFILE, ENFILE, ENOMEM, ENOBUFS, EADDRNOTAVAIL, EAGAIN].contains(code) {
            self = .resourcesExhausted
        } else {
            self = .upstream(UpstreamProblem(error))
        }
    }
}

extension UpstreamProblem {
    /// Why a copy could not be reached.
    init(_ error: any Error) {
        switch error {
        case let problem as UpstreamProblem: self = problem
        case TunnelError.timedOut, ChannelError.connectTimeout: self = .timedOut
        case TunnelError.unreachable: self = .connectionBroken
        default: self = .connectionRefused
        }
    }
}
