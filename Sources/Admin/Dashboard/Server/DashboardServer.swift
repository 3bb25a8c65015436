internal import Glibc
public import HTTPCore
public import Logging
internal import NIOCore
internal import NIOPosix
internal import SharedLoop
internal import Synchronization
public import WebServer
public import Wire

/// The dashboard's HTTP server.
///
/// It uses the shared event loop, and its handlers run as tasks. Until the first connection there are only the
/// listening sockets: no router, no buffer and no timer.
public final class DashboardServer: Sendable {
    /// A port to listen on.
    public struct Port: Hashable, Sendable {
        /// The TCP port.
        public let number: UInt16
        /// Whether connections start with a TLS handshake.
        public let usesTLS: Bool

        /// Creates a port.
        public init(_ number: UInt16, usesTLS: Bool) { (self.number, self.usesTLS) = (number, usesTLS) }
    }

    /// How long a client may leave sent bytes unread or unacknowledged, in milliseconds.
    private static let sendTimeout = 30_000
    private static let refusalTimeout = TimeAmount.seconds(2)
    /// How long requests in progress may take when the server stops.
    private static let stopTimeout = Duration.seconds(1)

    private let addresses: [IPAddress]
    private let mode: ListeningSocket.Mode
    private let certificates: ServerCertificateStore
    private let requestGuard: RequestGuard
    private let logger: Logger
    private let listeners = Mutex<[Port: [any Channel]]>([:])
    private let connections = ConnectionTable()
    private let accepted = AsyncStream.makeStream(of: Connection.self)

    /// Creates a server without ports.
    /// - Parameters:
    ///   - addresses: The addresses to listen on; empty for all, in IPv4 and IPv6.
    ///   - usesReservedPorts: Whether other sockets of this user may have the same ports, to reserve them.
    ///   - isTrusted: Whether a client may reach the dashboard. It is called on the event loop, and must not block.
    public init(
        addresses: [IPAddress], usesReservedPorts: Bool, certificates: ServerCertificateStore, logger: Logger,
        isTrusted: @escaping @Sendable (ClientInfo) -> Bool
    ) {
        (self.addresses, self.certificates, self.logger) = (addresses, certificates, logger)
        mode = usesReservedPorts ? .reserved : .exclusive
        requestGuard = RequestGuard(isTrusted: isTrusted)
    }

    /// Serves the accepted connections until ``stop()``.
    public func run(_ backend: Backend) async {
        await withDiscardingTaskGroup { group in
            var shared: Router?
            for await connection in accepted.stream {
                let router =
                    shared
                    ?? Router(
                        routes: Route.all(for: backend.operations) + backend.routes, backend: backend,
                        requestGuard: requestGuard,
                        logger: logger)
                shared = router
                group.addTask { await connection.serve(router, certificates: self.certificates, logger: self.logger) }
            }
            for connection in connections.all { connection.abort() }
            group.cancelAll()
        }
    }

    /// Listens on exactly these ports, and returns the errors of those that can't be bound. Calls must not overlap.
    @discardableResult
    public func listen(on ports: Set<Port>) async -> [Port: BindError] {
        for (port, channels) in listeners.withLock({ $0 }) where !ports.contains(port) {
            listeners.withLock { $0[port] = nil }
            for channel in channels { try? await channel.close() }
            for connection in connections.all where connection.client.isSecure == port.usesTLS {
                connection.closeGracefully()
            }
        }
        var errors: [Port: BindError] = [:]
        for port in ports.subtracting(listeners.withLock { Set($0.keys) }) {
            do throws(BindError) {
                let channels = try await bind(port)
                listeners.withLock { $0[port] = channels }
            } catch {
                errors[port] = error
            }
        }
        return errors
    }

    /// Sets the floating addresses that this node doesn't hold. Connections to them close after their request, so that
    /// they don't prolong a handover, and the page moves to the new holder.
    public func setReleasedAddresses(_ addresses: Set<IPAddress>) {
        for connection in connections.setReleasedAddresses(addresses) { connection.closeGracefully() }
    }

    /// Closes the ports, lets requests in progress finish briefly, and makes ``run(_:)`` return.
    public func stop() async {
        await listen(on: [])
        let deadline = ContinuousClock.now + Self.stopTimeout
        while !connections.all.isEmpty, .now < deadline, (try? await Task.sleep(for: .milliseconds(20))) != nil {}
        accepted.continuation.finish()
    }

    private func bind(_ port: Port) async throws(BindError) -> [any Channel] {
        let sockets = try ListeningSocket.open(addresses, port: port.number, mode: mode)
        let bootstrap = ServerBootstrap(group: SharedLoop.group)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler())
                }
            }
            .childChannelOption(.tcpOption(.init(rawValue: TCP_USER_TIMEOUT)), value: Self.sendTimeout)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try self.accept(channel, usesTLS: port.usesTLS) }
            }
        var channels: [any Channel] = []
        for (index, socket) in sockets.enumerated() {
            do {
                channels.append(try await bootstrap.withBoundSocket(socket.descriptor).get())
            } catch {
                for unused in sockets[(index + 1)...] { unused.close() }
                for channel in channels { try? await channel.close() }
                throw .failed(socket.address, reason: "\(error)")
            }
        }
        return channels
    }

    /// Sets up an accepted channel, on its event loop.
    private func accept(_ channel: any Channel, usesTLS: Bool) throws {
        var client = ClientInfo(channel)
        client.isSecure = usesTLS
        guard requestGuard.isTrusted(client) else {
            guard !usesTLS, connections.addRefusal(on: channel) else { return try close(channel) }
            channel.eventLoop.scheduleTask(in: Self.refusalTimeout) { channel.close(promise: nil) }
            return try channel.pipeline.syncOperations.addHandler(RefusalHandler())
        }
        let connection = Connection(channel, client: client)
        guard connections.add(connection, on: channel) else { return try close(channel) }
        // Nothing is read before the connection's task has added the HTTP handlers.
        try channel.syncOptions?.setOption(.autoRead, value: false)
        let gate = ConnectionGate { [continuation = accepted.continuation] in
            if case .terminated = continuation.yield(connection) { connection.abort() }
        }
        try channel.pipeline.syncOperations.addHandler(gate)
    }

    /// Closes an accepted channel once it is active. Failing its setup would make the listener back off.
    private func close(_ channel: any Channel) throws {
        try channel.pipeline.syncOperations.addHandler(ConnectionGate { channel.close(promise: nil) })
    }
}
