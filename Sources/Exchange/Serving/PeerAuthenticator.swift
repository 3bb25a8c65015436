internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// A connection from a node that has proven to have a cluster key.
struct PeerConnection: Sendable {
    let stream: ByteStream
    let key: AuthenticatedKey
}

/// Lets in who has a cluster key. Whoever has none costs little: there are few places for the unproven, each for a short time,
/// and a newcomer takes the place of the one who has dawdled longest.
final class PeerAuthenticator: Sendable {
    /// How many may come in, and for how long they may stay.
    struct Limits: Sendable {
        var maxUnauthenticated = 32
        var maxConnections = 256
        /// How many may lead to apps, beside those.
        var maxTunnels = 1024
        /// From the first packet to the first bytes that only somebody with a key can send.
        var authenticationTimeout: TimeAmount = .seconds(5)
        /// Between two questions.
        var idleTimeout: TimeAmount = .seconds(60)
    }

    private struct State {
        var connections: [ObjectIdentifier: any Channel] = [:]
        /// Those without proof yet, the one who came first at the front.
        var unauthenticated: [any Channel] = []
        /// Those that lead to apps: they are not among those inside.
        var tunnels: [ObjectIdentifier: any Channel] = [:]
    }

    private let limits: Limits
    private let keys: @Sendable () -> SealingKeys
    private let accepted: AsyncStream<PeerConnection>.Continuation
    private let appPort: TunnelServerHandler.PortLookup
    private let tunnels: TunnelCounter
    private let state = Mutex(State())

    init(
        _ limits: Limits, keys: @escaping @Sendable () -> SealingKeys,
        accepted: AsyncStream<PeerConnection>.Continuation,
        appPort: @escaping TunnelServerHandler.PortLookup = { _ in nil }, tunnels: TunnelCounter = TunnelCounter()
    ) {
        self.limits = limits
        self.keys = keys
        self.accepted = accepted
        self.appPort = appPort
        self.tunnels = tunnels
    }

    /// How many are inside, proven or not.
    var connectionCount: Int { state.withLock { $0.connections.count } }

    /// Sends everybody away.
    func closeAll() {
        for channel in state.withLock({ Array($0.connections.values) + Array($0.tunnels.values) }) {
            channel.close(promise: nil)
        }
    }

    /// Sets up a connection that has just come in; on its event loop.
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
        let negotiation = TunnelNegotiationHandler {
            timeoutTask.cancel()
            return self.registerTunnel(channel) ? TunnelServerHandler(self.appPort, countedIn: self.tunnels) : nil
        }
        try channel.pipeline.syncOperations.addHandlers(
            PeerTLS.makeServerHandler(keys(), authenticatedKey: key), negotiation, readBuffer)
    }

    /// Whether there is room for one more that leads to an app.
    private func registerTunnel(_ channel: any Channel) -> Bool {
        state.withLock { state in
            state.connections[ObjectIdentifier(channel)] = nil
            state.unauthenticated.removeAll { $0 === channel }
            guard state.tunnels.count < limits.maxTunnels else { return false }
            state.tunnels[ObjectIdentifier(channel)] = channel
            return true
        }
    }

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
