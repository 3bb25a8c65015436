import NIOCore
import NIOPosix
import NIOSSL

/// A TLS connection to 127.0.0.1 that accepts any certificate.
final class TLSClient {
    private final class Reader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        let chunks: AsyncStream<[UInt8]>.Continuation

        init(_ chunks: AsyncStream<[UInt8]>.Continuation) { self.chunks = chunks }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            chunks.yield(Array(unwrapInboundIn(data).readableBytesView))
        }

        func channelInactive(context: ChannelHandlerContext) { chunks.finish() }
        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }

    private let channel: any Channel
    private let chunks: AsyncStream<[UInt8]>
    private let usesHTTP2: Bool
    private var unread: [UInt8] = []
    private var nextStream: UInt8 = 1

    init(port: UInt16, usesHTTP2: Bool = false) async throws {
        var tls = TLSConfiguration.makeClientConfiguration()
        (tls.certificateVerification, tls.trustRoots) = (.none, .certificates([]))
        tls.applicationProtocols = [usesHTTP2 ? "h2" : "http/1.1"]
        let context = try NIOSSLContext(configuration: tls)
        let (chunks, continuation) = AsyncStream.makeStream(of: [UInt8].self)
        (self.chunks, self.usesHTTP2) = (chunks, usesHTTP2)
        channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        NIOSSLClientHandler(context: context, serverHostname: nil), Reader(continuation))
                }
            }
            .connect(host: "127.0.0.1", port: Int(port)).get()
        // The connection preface and an empty SETTINGS frame.
        if usesHTTP2 { send(Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + [0, 0, 0, 4, 0, 0, 0, 0, 0]) }
    }

    deinit { channel.close(promise: nil) }

    /// Sends `HEAD /`. Returns the response's head as text for HTTP/1.1, or its HPACK block for HTTP/2.
    func head() async throws -> [UInt8] {
        guard usesHTTP2 else {
            send(Array("HEAD / HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
            var head: [UInt8] = []
            while head.suffix(4) != [13, 10, 13, 10] { head += try await read(1) }
            return head
        }
        // :method HEAD, :scheme https, :path /, :authority a (RFC 7541, appendix A).
        let block: [UInt8] = [2, 4] + Array("HEAD".utf8) + [0x87, 0x84, 1, 1, 0x61]
        send([0, 0, UInt8(block.count), 1, 5, 0, 0, 0, nextStream] + block)
        nextStream += 2
        while true {
            let header = try await read(9)
            let payload = try await read(Int(header[1]) << 8 | Int(header[2]))
            if header[3] == 1 { return payload }
        }
    }

    private func send(_ bytes: [UInt8]) { channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil) }

    private func read(_ count: Int) async throws -> [UInt8] {
        while unread.count < count {
            guard let chunk = await chunks.first(where: { _ in true }) else { throw Unexpected() }
            unread += chunk
        }
        defer { unread.removeFirst(count) }
        return Array(unread[..<count])
    }
}
