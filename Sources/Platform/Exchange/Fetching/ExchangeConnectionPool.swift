internal import NIOCore
internal import NIOPosix
internal import SharedLoop
internal import Synchronization
internal import Wire

/// An outbound connection to a peer's exchange, for sending requests.
struct ExchangeConnection: Sendable {
    fileprivate let peer: Wire.SocketAddress
    fileprivate let key: ClusterKey
    var stream: ByteStream
}

/// A pool of outbound connections to peers. Idle ones stay open for a while, because the next release often follows
/// soon.
final class ExchangeConnectionPool: Sendable {
    private static let connectTimeout = TimeAmount.seconds(2)
    private static let idleTimeout = TimeAmount.seconds(30)

    private struct IdleConnection {
        let connection: ExchangeConnection
        let closeTask: Scheduled<Void>
    }

    private let keys: @Sendable () -> SealingKeys
    private let readTimeout: TimeAmount
    private let idle = Mutex<[IdleConnection]>([])

    init(keys: @escaping @Sendable () -> SealingKeys, readTimeout: TimeAmount) {
        (self.keys, self.readTimeout) = (keys, readTimeout)
    }

    deinit { for idle in idle.withLock({ $0 }) { idle.connection.stream.close() } }

    /// Returns a pooled or new connection to a peer. The caller must check it in or close it.
    func checkOut(to peer: Wire.SocketAddress) async throws -> ExchangeConnection {
        if let connection = takeIdle(to: peer, keys()) { return connection }
        return try await connect(to: peer)
    }

    /// Returns a new connection to a peer.
    func connect(to peer: Wire.SocketAddress) async throws -> ExchangeConnection {
        let sealingKeys = keys()
        // Try each key, because the peer may not have the newest one yet.
        for key in sealingKeys.keys.dropLast() {
            do { return try await open(to: peer, with: key) } catch StreamError.keyRefused {}
        }
        return try await open(to: peer, with: sealingKeys.keys.last ?? sealingKeys.newest)
    }

    /// Returns a connection to the pool. All its responses must have been read.
    func checkIn(_ connection: ExchangeConnection) {
        let closeTask = connection.stream.close(in: Self.idleTimeout)
        idle.withLock { idle in
            idle.removeAll { !$0.connection.stream.isOpen }
            idle.append(IdleConnection(connection: connection, closeTask: closeTask))
        }
    }

    private func takeIdle(to peer: Wire.SocketAddress, _ sealingKeys: SealingKeys) -> ExchangeConnection? {
        let found = idle.withLock { idle -> IdleConnection? in
            let index = idle.lastIndex { idle in
                idle.connection.peer == peer && idle.connection.stream.isOpen
                    && sealingKeys.keys.contains(idle.connection.key)
            }
            return index.map { idle.remove(at: $0) }
        }
        found?.closeTask.cancel()
        return found?.connection
    }

    private func open(to peer: Wire.SocketAddress, with key: ClusterKey) async throws -> ExchangeConnection {
        let bootstrap = ClientBootstrap(group: SharedLoop.group)
            .connectTimeout(Self.connectTimeout)
            .channelOption(.autoRead, value: false)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
        var stream: ByteStream
        do {
            stream = try await bootstrap.connect(to: NIOCore.SocketAddress(peer)) { channel in
                channel.eventLoop.makeCompletedFuture {
                    let readBuffer = ReadBufferHandler()
                    try channel.pipeline.syncOperations.addHandlers(PeerTLS.makeClientHandler(key), readBuffer)
                    return ByteStream(channel, readBuffer, ByteStream.Timeouts(read: self.readTimeout))
                }
            }
        } catch {
            throw StreamError.closed
        }
        do {
            // A failed write surfaces in the read that follows.
            _ = stream.write(ByteBuffer(bytes: Frames.preamble))
            guard try await stream.read(Frames.preamble.count).elements == Frames.preamble else {
                throw StreamError.malformed
            }
        } catch {
            stream.close()
            throw error
        }
        return ExchangeConnection(peer: peer, key: key, stream: stream)
    }
}

extension NIOCore.SocketAddress {
    /// Converts an address for NIO, keeping the interface of a link-local address.
    init(_ address: Wire.SocketAddress) throws {
        let scope = address.interface == 0 ? "" : "%\(address.interface)"
        // The host is numeric, so no DNS lookup happens.
        self = try .makeAddressResolvingHost("\(address.ip)\(scope)", port: Int(address.port))
    }
}
