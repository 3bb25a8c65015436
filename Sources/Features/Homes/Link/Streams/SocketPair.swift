internal import Exchange
internal import Glibc
internal import NIOCore
internal import NIOPosix

/// Two connected Unix sockets. No other process can connect to them, as it could to a loopback port.
struct SocketPair: Sendable {
    /// The end that is relayed to a stream.
    let relayed: NIOAsyncChannel<ByteBuffer, ByteBuffer>
    /// The other end. The caller must close it or pass it on.
    let descriptor: Int32

    static func open() async throws -> SocketPair {
        var descriptors: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &descriptors) == 0 else {
            throw IOError(errnoCode: errno, reason: "socketpair")
        }
        do {
            let relayed = try await ClientBootstrap(group: LocalConnection.eventLoop)
                .channelOption(.maxMessagesPerRead, value: 1)
                .withConnectedSocket(descriptors[0]) { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                            wrappingChannelSynchronously: channel,
                            configuration: .init(backPressureStrategy: .init(lowWatermark: 1, highWatermark: 2)))
                    }
                }
            return SocketPair(relayed: relayed, descriptor: descriptors[1])
        } catch {
            close(descriptors[1])
            throw error
        }
    }
}
