internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// An inbound connection from a peer that has authenticated with a cluster key.
struct PeerConnection: Sendable {
    let stream: ByteStream
    let key: AuthenticatedKey
}

/// Authenticates inbound connections with the cluster key and enforces connection limits.
///
/// Unauthenticated connections cost little: only a few are allowed, each for a short time, and a new one evicts the
/// oldest.
final class PeerAuthenticator: Sendable {
    /// The connection limits and timeouts.
    struct Limits: Sendable {
        var maxUnauthenticated = 32
        var maxConnections = 256
        /// The limit for tunnels to apps, which don't count against `maxConnections`.
        var maxTunnels = 1024
        /// The time from accepting a connection to its first authenticated bytes.
        var authenticationTimeout: TimeAmount = .seconds(5)
        /// The time allowed between two requests.
        var idleTimeout: TimeAmount = .seconds(60)
    }

    private struct State {
        var connections: [ObjectIdentifier: any Channel] = [:]
        /// The connections that have not authenticated yet, oldest first.
        var unauthenticated: [any Channel] = []
        /// The tunnels to apps, which are not in `connections`.
        var tunnels: [ObjectIdentifier: any Channel] = [:]
    }

    private let limits: Limits
    private let keys: @Sendable () -> SealingKeys
    private let accepted: AsyncStream<PeerConnection>.Continuation
    private let appPort: PeerTunnelServerHandler.PortLookup
    private let homeConnector: HomeTunnelTarget.Connector?
    private let siteAcceptor: SiteTunnel.Acceptor?
    private let tunnels: PeerTunnelCounter
    private let state = Mutex(State())

    init(
        _ limits: Limits, keys: @escaping @Sendable () -> SealingKeys,
        accepted: AsyncStream<PeerConnection>.Continuation,
        appPort: @escaping PeerTunnelServerHandler.PortLookup = { _ in nil },
        tunnels: PeerTunnelCounter = PeerTunnelCounter(),
        homeConnector: HomeTunnelTarget.Connector? = nil, siteAcceptor: SiteTunnel.Acceptor? = nil
    ) {
        self.limits = limits
        self.keys = keys
        self.accepted = accepted
        self.appPort = appPort
        self.tunnels = tunnels
        self.homeConnector = homeConnector
        self.siteAcceptor = siteAcceptor
    }

    /// Closes all connections and tunnels.
    func closeAll() {
        for channel in state.withLock({ Array($0.connections.values) + Array($0.tunnels.values) }) {
            channel.close(promise: nil)
        }
    }

    /// Sets up the pipeline of a newly accepted connection. Must be called on its event loop.
    func configure(_ channel: any Channel) throws {
        guard register(channel) else { throw StreamError.closed }
        let key = AuthenticatedKey()
        let timeoutTask = channel.eventLoop.scheduleTask(in: limits.authenticationTimeout) {
            channel.close(promise: nil)
        }
        channel.closeFuture.whenComplete { _ in
            timeoutTask.cancel()
            self.unregister(channel)
        }
        var stream: ByteStream?
        let readBuffer = ReadBufferHandler {
            timeoutTask.cancel()
            self.state.withLock { $0.unauthenticated.removeAll { $0 === channel } }
            if let stream { self.accepted.yield(PeerConnection(stream: stream, key: key)) }
        }
        stream = ByteStream(channel, readBuffer, ByteStream.Timeouts(read: limits.idleTimeout))
        let negotiation = PeerTunnelNegotiationHandler { () -> PeerTunnelServerHandler? in
            timeoutTask.cancel()
            guard self.registerTunnel(channel) else { return nil }
            let handler = PeerTunnelServerHandler(self.appPort, countedIn: self.tunnels)
            handler.homeConnector = self.homeConnector
            handler.siteAcceptor = self.siteAcceptor
            return handler
        }
        try channel.pipeline.syncOperations.addHandlers(
            PeerTLS.makeServerHandler(keys(), authenticatedKey: key), negotiation, readBuffer)
    }

    /// Counts a connection as a tunnel from now on. Returns false if the tunnel limit is reached.
    private func registerTunnel(_ channel: any Channel) -> Bool {
        state.withLock { state in
            state.connections[ObjectIdentifier(channel)] = nil
            state.unauthenticated.removeAll { $0 === channel }
            guard state.tunnels.count < limits.maxTunnels else { return false }
            state.tunnels[ObjectIdentifier(channel)] = channel
            return true
        }
    }

    /// Tracks a new connection, evicting the oldest unauthenticated one if needed. Returns false at the connection
    /// limit.
    private func register(_ channel: any Channel) -> Bool {
        let (isAdmitted, evicted) = state.withLock { state -> (Bool, (any Channel)?) in
            guard state.connections.count < limits.maxConnections else { return (false, nil) }
            state.connections[ObjectIdentifier(channel)] = channel
            state.unauthenticated.append(channel)
            return (
                true,
                state.unauthenticated.count > limits.maxUnauthenticated ? state.unauthenticated.removeFirst() : nil
            )
        }
        evicted?.close(promise: nil)
        return isAdmitted
    }

    private func unregister(_ channel: any Channel) {
        state.withLock { state in
            state.connections[ObjectIdentifier(channel)] = nil
            state.tunnels[ObjectIdentifier(channel)] = nil
            state.unauthenticated.removeAll { $0 === channel }
        }
    }
}
