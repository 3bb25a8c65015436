internal import Exchange
internal import FeatureKit
internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// Relays TCP connections to the primary's PostgreSQL.
///
/// A new connection waits while there is no primary. An open one is reset when the primary changes, so that no client
/// waits for a node that is gone.
final class PrimaryForwarder: Sendable {
    private struct State {
        var primary: Wire.SocketAddress?
        /// The clients that are connected to it.
        var relayed: [ObjectIdentifier: any Channel] = [:]
        /// All open clients.
        var clients: Set<ObjectIdentifier> = []
    }

    /// Longer than a failover.
    private static let connectTimeout = TimeAmount.seconds(45)
    private static let retryInterval = TimeAmount.milliseconds(100)
    /// PostgreSQL itself takes 100.
    private static let maxClients = 256
    private static let eventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()

    private let state = Mutex(State())

    func setPrimary(_ address: Wire.SocketAddress?) {
        let stale = state.withLock { state -> [any Channel] in
            guard state.primary != address else { return [] }
            defer { (state.primary, state.relayed) = (address, [:]) }
            return Array(state.relayed.values)
        }
        for client in stale {
            _ = (client as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0))
            client.close(promise: nil)
        }
    }

    /// Accepts connections until the task is cancelled.
    func listen(on host: String, port: UInt16, didBind: () -> Void) async throws {
        let listener = try await ServerBootstrap(group: Self.eventLoop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.autoRead, value: false).childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelInitializer { client in
                client.eventLoop.makeCompletedFuture { self.accept(client) }
            }
            .bind(host: host, port: Int(port)).get()
        didBind()
        while await sleepUnlessCancelled(.seconds(86400)) {}
        try await listener.close()
    }

    private func accept(_ client: any Channel) {
        let count = state.withLock { state in
            state.clients.insert(ObjectIdentifier(client))
            return state.clients.count
        }
        client.closeFuture.whenComplete { _ in
            self.state.withLock { state in
                state.clients.remove(ObjectIdentifier(client))
                state.relayed[ObjectIdentifier(client)] = nil
            }
        }
        count > Self.maxClients ? client.close(promise: nil) : connect(client, until: .now() + Self.connectTimeout)
    }

    private func connect(_ client: any Channel, until deadline: NIODeadline) {
        let isOpen = state.withLock { $0.clients.contains(ObjectIdentifier(client)) }
        guard isOpen, .now() < deadline else { return client.close(promise: nil) }
        @Sendable func retry() {
            client.eventLoop.scheduleTask(in: Self.retryInterval) { self.connect(client, until: deadline) }
        }
        guard let primary = state.withLock(\.primary),
            let address = try? NIOCore.SocketAddress(ipAddress: "\(primary.ip)", port: Int(primary.port))
        else { return retry() }
        ClientBootstrap(group: client.eventLoop).connectTimeout(.seconds(2))
            .channelOption(.autoRead, value: false).channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connect(to: address).whenComplete { result in
                guard let server = try? result.get() else { return retry() }
                let isCurrent = self.state.withLock { state in
                    guard state.primary == primary, client.isActive else { return false }
                    state.relayed[ObjectIdentifier(client)] = client
                    return true
                }
                guard isCurrent else {
                    server.close(promise: nil)
                    return retry()
                }
                let handlers = GlueHandler.pair(isEncrypted: (false, false), quickAck: false)
                try? client.pipeline.syncOperations.addHandler(handlers.0)
                try? server.pipeline.syncOperations.addHandler(handlers.1)
            }
    }
}
