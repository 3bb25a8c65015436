internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// A connection to another node, for questions.
struct Connection: Sendable {
    fileprivate let peer: Wire.SocketAddress
    fileprivate let key: ClusterKey
    var stream: ByteStream
}

/// The connections to other nodes. Each is kept for a while after its use: the next release often comes soon.
final class Connections: Sendable {
    private static let connectTimeout = TimeAmount.seconds(2)
    /// How long another node may say nothing. Its disk may take a while.
    private static let silence = TimeAmount.seconds(5)
    private static let keptFor = TimeAmount.seconds(30)

    private struct Idle {
        let connection: Connection
        let end: Scheduled<Void>
    }

    private let keys: @Sendable () -> SealingKeys
    private let idle = Mutex<[Idle]>([])

    init(keys: @escaping @Sendable () -> SealingKeys) { self.keys = keys }

    deinit { for idle in idle.withLock({ $0 }) { idle.connection.stream.close() } }

    /// A connection to the exchange that listens there. It is the caller's until it is given back or closed.
    func take(to peer: Wire.SocketAddress) async throws -> Connection {
        let sealingKeys = keys()
        if let connection = takeIdle(to: peer, sealingKeys) { return connection }
        // The other node may not have the newest key yet.
        for key in sealingKeys.keys.dropLast() {
            do { return try await open(to: peer, with: key) } catch StreamError.keyRefused {}
        }
        return try await open(to: peer, with: sealingKeys.keys.last ?? sealingKeys.newest)
    }

    /// All that was asked on it has been answered: it can be used again.
    func giveBack(_ connection: Connection) {
        let end = connection.stream.close(in: Self.keptFor)
        idle.withLock { idle in
            idle.removeAll { !$0.connection.stream.isOpen }
            idle.append(Idle(connection: connection, end: end))
        }
    }

    private func takeIdle(to peer: Wire.SocketAddress, _ sealingKeys: SealingKeys) -> Connection? {
        let found = idle.withLock { idle -> Idle? in
            let place = idle.lastIndex { idle in
                idle.connection.peer == peer && idle.connection.stream.isOpen
                    && sealingKeys.keys.contains(idle.connection.key)
            }
            return place.map { idle.remove(at: $0) }
        }
        found?.end.cancel()
        return found?.connection
    }

    private func open(to peer: Wire.SocketAddress, with key: ClusterKey) async throws -> Connection {
        let bootstrap = ClientBootstrap(group: Threads.network)
            .connectTimeout(Self.connectTimeout)
            .channelOption(.autoRead, value: false)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
        var stream: ByteStream
        do {
            stream = try await bootstrap.connect(to: NIOCore.SocketAddress(peer)) { channel in
                channel.eventLoop.makeCompletedFuture {
                    let inlet = Inlet()
                    try channel.pipeline.syncOperations.addHandlers(StreamSecurity.client(key), inlet)
                    return ByteStream(channel, inlet, ByteStream.Limits(reading: Self.silence))
                }
            }
        } catch {
            throw StreamError.closed
        }
        do {
            // Whether it succeeds shows in the answer.
            _ = stream.write(ByteBuffer(bytes: Frames.greeting))
            guard try await stream.read(Frames.greeting.count).elements == Frames.greeting else {
                throw StreamError.malformed
            }
        } catch {
            stream.close()
            throw error
        }
        return Connection(peer: peer, key: key, stream: stream)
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
