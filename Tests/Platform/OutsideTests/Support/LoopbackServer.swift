import NIOCore
import NIOPosix
import Wire

/// A server on the loopback interface that answers each datagram, or each read from a connection.
enum LoopbackServer {
    /// Returns the datagrams or the chunks to send back.
    typealias Responder = @Sendable ([UInt8]) -> [[UInt8]]

    /// Runs `body` with the address of a server that has the same port for TCP and UDP.
    static func run(
        tcp: @escaping Responder = { _ in [] }, udp: @escaping Responder = { _ in [] },
        _ body: (Wire.SocketAddress) async throws -> Void
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { group.shutdownGracefully { _ in } }
        while true {
            let listener = try await ServerBootstrap(group: group)
                .childChannelInitializer { $0.pipeline.addHandler(StreamHandler(respond: tcp)) }
                .bind(host: "127.0.0.1", port: 0).get()
            let port = listener.localAddress?.port ?? 0
            let socket = try? await DatagramBootstrap(group: group)
                .channelInitializer { $0.pipeline.addHandler(DatagramHandler(respond: udp)) }
                .bind(host: "127.0.0.1", port: port).get()
            if socket != nil { return try await body(Wire.SocketAddress(ip: .v4(0x7F00_0001), port: UInt16(port))) }
        }
    }

    private final class StreamHandler: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer
        private let respond: Responder

        init(respond: @escaping Responder) { self.respond = respond }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            for chunk in respond(Array(unwrapInboundIn(data).readableBytesView)) {
                context.channel.writeAndFlush(ByteBuffer(bytes: chunk), promise: nil)
            }
        }
    }

    private final class DatagramHandler: ChannelInboundHandler, Sendable {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>
        private let respond: Responder

        init(respond: @escaping Responder) { self.respond = respond }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let received = unwrapInboundIn(data)
            for bytes in respond(Array(received.data.readableBytesView)) {
                let datagram = AddressedEnvelope(remoteAddress: received.remoteAddress, data: ByteBuffer(bytes: bytes))
                context.channel.writeAndFlush(datagram, promise: nil)
            }
        }
    }
}
