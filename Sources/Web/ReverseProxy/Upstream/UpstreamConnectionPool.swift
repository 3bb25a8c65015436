internal import Balancing
internal import Exchange
internal import Glibc
package import HTTPCore
package import NIOCore
internal import Wire

/// One event loop's connection pool: it opens upstream connections and reuses idle ones.
package final class UpstreamConnectionPool {
    let eventLoop: any EventLoop
    package let flushBatch: FlushBatch
    let registry: AppRegistry
    /// The idle connections by ``Upstream``. The connections retain their upstream, so the keys stay valid.
    private var idle: [ObjectIdentifier: IdleConnections] = [:]
    /// The number of open or opening connections. It is limited because each uses a file descriptor.
    private var connectionCount = 0
    /// The limit for new connections. Lowering it closes none that are in use.
    package var maxConnections: Int
    /// Whether the wall clock is set. If it isn't, responses keep the upstream's `Date` header.
    private let isClockSet: () -> Bool
    /// Exchanges with a remote upstream, which can go down without closing the connection. They are polled.
    private var monitoredExchanges: [ObjectIdentifier: ProxyExchange] = [:]
    private var pollTimer: (deadline: NIODeadline, task: Scheduled<Void>)?

    private static let maxIdlePerUpstream = 64
    /// The maximum idle time of a connection used for a non-retryable request: the upstream may be about to close it.
    private static let maxIdleTimeWithoutRetry = TimeAmount.milliseconds(500)
    /// The interval between polls: `awaitingHead` while any response has yet to start, `streaming` otherwise.
    private static let pollInterval = (awaitingHead: TimeAmount.milliseconds(50), streaming: TimeAmount.seconds(1))

    package init(
        to registry: AppRegistry, on eventLoop: any EventLoop, atMost maxConnections: Int,
        isClockSet: @escaping () -> Bool
    ) {
        (self.registry, self.eventLoop, self.maxConnections, self.isClockSet) = (
            registry, eventLoop, maxConnections, isClockSet
        )
        flushBatch = FlushBatch(on: eventLoop)
    }

    /// Takes an idle connection from the pool; nil if there is none. A retryable request may get an older one.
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

    /// Returns an idle connection to the pool, or closes it if the pool is full.
    func checkIn(_ connection: UpstreamConnection) {
        let key = ObjectIdentifier(connection.upstream)
        guard let list = idle[key] else { return idle[key] = IdleConnections(connection) }
        guard list.connections.count < Self.maxIdlePerUpstream else { return connection.close() }
        list.connections.append(connection)
    }

    /// Whether the pool holds no idle connections.
    package var isEmpty: Bool { idle.isEmpty }

    /// Closes expired idle connections, and those to a draining upstream, whose node waits until all are closed.
    package func evictIdleConnections(_ now: NIODeadline) {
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

    package func closeIdleConnections() {
        let all = idle.values.flatMap(\.connections)
        idle = [:]
        for connection in all { connection.close() }
    }

    /// Opens a new connection. At the connection limit, closes the idle ones first.
    func openConnection(
        to upstream: Upstream, within timeout: TimeAmount, handshakeTimeout: TimeAmount,
        _ completion: @escaping (Result<UpstreamConnection, UpstreamConnectError>) -> Void
    ) {
        if connectionCount >= self.maxConnections {
            // Closing is asynchronous, so count the idle connections as freed already.
            let freed = idle.values.reduce(0) { $0 + $1.connections.count(where: \.isIdle) }
            closeIdleConnections()
            guard connectionCount - freed < self.maxConnections else {
                return completion(.failure(.resourcesExhausted))
            }
        }
        connectionCount += 1
        let startTime = NIODeadline.now()
        connect(to: upstream.address, timeout, handshakeTimeout).assumeIsolated().whenComplete { result in
            switch result {
            case .success(let channel):
                let connection = UpstreamConnection(to: upstream, keepsDate: !self.isClockSet())
                channel.closeFuture.assumeIsolated().whenComplete { _ in self.connectionCount -= 1 }
                // If the channel has already closed, the handler would never get `channelInactive`.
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

    private func connect(to address: UpstreamAddress, _ timeout: TimeAmount, _ handshakeTimeout: TimeAmount)
        -> EventLoopFuture<any Channel>
    {
        switch address {
        case .local(let port): LocalConnection.open(to: port, within: timeout, on: eventLoop)
        case .peer(let peer, let app):
            registry.exchange?.openTunnel(
                to: peer, app: app, within: timeout, handshakeTimeout: handshakeTimeout, on: eventLoop)
                ?? eventLoop.makeFailedFuture(PeerTunnelError.unreachable)
        case .home(let target):
            registry.openTunnel(to: target, within: max(timeout, HomeTunnelTarget.connectTimeout), on: eventLoop)
        case .external(let host): ExternalConnector.open(to: host, within: timeout, on: eventLoop)
        }
    }
}

// Detection of upstream hosts that go down silently.
extension UpstreamConnectionPool {
    /// Polls the exchange's upstream for liveness until ``stopMonitoring(_:)``.
    func startMonitoring(_ exchange: ProxyExchange) {
        monitoredExchanges[ObjectIdentifier(exchange)] = exchange
        schedulePoll(within: Self.pollInterval.awaitingHead)
    }

    func stopMonitoring(_ exchange: ProxyExchange) {
        if !monitoredExchanges.isEmpty { monitoredExchanges[ObjectIdentifier(exchange)] = nil }
    }

    private func schedulePoll(within delay: TimeAmount) {
        let deadline = NIODeadline.now() + delay
        if let pollTimer, pollTimer.deadline <= deadline { return }
        pollTimer?.task.cancel()
        let task = eventLoop.assumeIsolated().scheduleTask(deadline: deadline) {
            self.pollTimer = nil
            let now = NIODeadline.now()
            for exchange in Array(self.monitoredExchanges.values) { exchange.checkUpstreamLiveness(now) }
            guard !self.monitoredExchanges.isEmpty else { return }
            let isAwaitingHead = self.monitoredExchanges.values.contains { !$0.hasResponseStarted }
            self.schedulePoll(within: isAwaitingHead ? Self.pollInterval.awaitingHead : Self.pollInterval.streaming)
        }
        pollTimer = (deadline, task)
    }
}

/// The idle connections to one upstream, with the most recently used one last.
private final class IdleConnections {
    var connections: [UpstreamConnection]

    init(_ first: UpstreamConnection) { connections = [first] }
}

/// Why the pool could not open an upstream connection.
enum UpstreamConnectError: Error {
    /// The upstream is at fault.
    case upstream(UpstreamProblem)
    /// This node is out of connections, file descriptors, ports or memory.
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
    /// Classifies a connect error.
    init(_ error: any Error) {
        switch error {
        case let problem as UpstreamProblem: self = problem
        case PeerTunnelError.timedOut, ChannelError.connectTimeout: self = .timedOut
        case PeerTunnelError.unreachable: self = .connectionBroken
        default: self = .connectionRefused
        }
    }
}
