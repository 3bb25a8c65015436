internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// A connection to another node, for questions.
struct ExchangeConnection: Sendable {
    fileprivate let peer: Wire.SocketAddress
    fileprivate let key: ClusterKey
    var stream: ByteStream
}

/// The connections to other nodes. Each is kept for a while after its use: the next release often comes soon.
final class ExchangeConnectionPool: Sendable {
    private static let connectTimeout = TimeAmount.seconds(2)
    /// How long another node may say nothing. Its disk may take a while.
    private static let readTimeout = TimeAmount.seconds(5)
    private static let idleTimeout = TimeAmount.seconds(30)

    private struct IdleConnection {
        let connection: ExchangeConnection
        let closeTask: Scheduled<Void>
    }

    private let keys: @Sendable () -> SealingKeys
    private let idle = Mutex<[IdleConnection]>([])

    init(keys: @escaping @Sendable () -> SealingKeys) { self.keys = keys }

    deinit { for idle in idle.withLock({ $0 }) { idle.connection.stream.close() } }

    /// A connection to the exchange that listens there. It is the caller's until it is given back or closed.
    func checkOut(to peer: Wire.SocketAddress) async throws -> ExchangeConnection {
        let sealingKeys = keys()
        if let connection = takeIdle(to: peer, sealingKeys) { return connection }
        // The other node may not have the newest key yet.
        for key in sealingKeys.keys.dropLast() {
            do { return try await open(to: peer, with: key) } catch StreamError.keyRefused {}
        }
        return try await open(to: peer, with: sealingKeys.keys.last ?? sealingKeys.newest)
    }

    /// All that was asked on it has been answered: it can be used again.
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
        let bootstrap = ClientBootstrap(group: ExchangeThreads.network)
            .connectTimeout(Self.connectTimeout)
            .channelOption(.autoRead, value: false)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
        var stream: ByteStream
        do {
            stream = try await bootstrap.connect(to: NIOCore.SocketAddress(peer)) { channel in
                channel.eventLoop.makeCompletedFuture {
                    let readBuffer = ReadBufferHandler()
                    try channel.pipeline.syncOperations.addHandlers(PeerTLS.makeClientHandler(key), readBuffer)
                    return ByteStream(channel, readBuffer, ByteStream.Timeouts(read: Self.readTimeout))
                }
            }
        } catch {
            throw StreamError.closed
        }
        do {
            // Whether it succeeds shows in the answer.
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
    /// The same address for NIO, with the interface that a link-local one belongs to.
    init(_ address: Wire.SocketAddress) throws {
        let scope = address.interface == 0 ? "" : "%\(address.interface)"
        // It is a number, so nobody is asked for a name.
        self = try .makeAddressResolvingHost("\(address.ip)\(scope)", port: Int(address.port))
    }
}
