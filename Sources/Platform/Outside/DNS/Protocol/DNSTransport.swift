internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import SharedLoop
internal import Wire

/// Sends one DNS message and receives its response.
enum DNSTransport {
    /// A decoded response and its bytes.
    struct Response: Sendable {
        var message: DNSMessage
        var bytes: [UInt8]
        /// Where its last record begins.
        var lastRecordOffset: Int

        init(_ bytes: [UInt8]) throws(DecodeError) {
            var decoder = DNSMessageDecoder(bytes)
            message = try decoder.readMessage()
            lastRecordOffset = decoder.lastRecordOffset
            self.bytes = bytes
        }
    }

    /// Exchanges `request` over UDP, and over TCP if the response is truncated or `usesTCP` is set.
    static func exchange(
        _ request: DNSMessage, with server: Wire.SocketAddress, usesTCP: Bool = false, timeout: Duration
    ) async throws(DNSQueryError) -> Response {
        guard let bytes = try? DNSMessageEncoder.encode(request) else {
            throw DNSQueryError("the name isn't valid, or the request is too large")
        }
        let group = SharedLoop.group
        let result = await Timeout.run(timeout) {
            let address = try NIOCore.SocketAddress(ipAddress: server.ip.description, port: Int(server.port))
            if !usesTCP {
                let response = try await overUDP(bytes, of: request, to: address, on: group)
                if response.message.flags & DNSMessage.Flag.truncated == 0 { return response }
            }
            return try await overTCP(bytes, of: request, to: address, on: group, timeout: timeout)
        }
        switch result {
        case .success(let response): return response
        case .failure(let error as IOError):
            let reason = String(cString: strerror(error.errnoCode))
            throw DNSQueryError("the name server \(server) can't be reached: \(reason)")
        case .failure(is DecodeError): throw DNSQueryError("the name server \(server) sent an invalid answer")
        case .failure: throw DNSQueryError("the name server \(server) doesn't answer")
        }
    }

    private static func overUDP(
        _ bytes: [UInt8], of request: DNSMessage, to address: NIOCore.SocketAddress, on group: any EventLoopGroup
    ) async throws -> Response {
        typealias Datagram = AddressedEnvelope<ByteBuffer>
        let socket = try await DatagramBootstrap(group: group).connect(to: address) { channel in
            channel.eventLoop.makeCompletedFuture {
                try NIOAsyncChannel<Datagram, Datagram>(wrappingChannelSynchronously: channel)
            }
        }
        let datagram = Datagram(remoteAddress: address, data: ByteBuffer(bytes: bytes))
        let channel = socket.channel
        let retransmission = channel.eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: .seconds(1)) { _ in
            channel.writeAndFlush(datagram).whenFailure { channel.pipeline.fireErrorCaught($0) }
        }
        defer { retransmission.cancel() }
        return try await socket.executeThenClose { inbound, _ in
            for try await received in inbound {
                // Anybody can send a datagram, so one that doesn't match is no reason to give up.
                guard let response = try? Response(Array(received.data.readableBytesView)) else { continue }
                if response.message.isResponse(to: request) { return response }
            }
            throw Timeout.Expired()
        }
    }

    private static func overTCP(
        _ bytes: [UInt8], of request: DNSMessage, to address: NIOCore.SocketAddress, on group: any EventLoopGroup,
        timeout: Duration
    ) async throws -> Response {
        // Awaiting the connection would ignore cancellation; awaiting a stream doesn't.
        let (frames, continuation) = AsyncThrowingStream.makeStream(of: ByteBuffer.self)
        let framed = ByteBuffer(bytes: [UInt8(bytes.count >> 8), UInt8(bytes.count & 0xFF)] + bytes)
        let connection = ClientBootstrap(group: group).connectTimeout(TimeAmount(timeout))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(FrameReader(continuation))
                }
            }
            .connect(to: address)
        defer { connection.whenSuccess { $0.close(promise: nil) } }
        connection.flatMap { $0.writeAndFlush(framed) }.whenFailure { continuation.finish(throwing: $0) }
        for try await frame in frames {
            let response = try Response(Array(frame.readableBytesView))
            guard response.message.isResponse(to: request) else { throw DecodeError.badValue }
            return response
        }
        throw Timeout.Expired()
    }

    /// Reads one message after its two-byte length (RFC 1035 §4.2.2), and closes the connection.
    private final class FrameReader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let frames: AsyncThrowingStream<ByteBuffer, any Error>.Continuation
        private var received = ByteBuffer()

        init(_ frames: AsyncThrowingStream<ByteBuffer, any Error>.Continuation) { self.frames = frames }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            received.writeImmutableBuffer(unwrapInboundIn(data))
            guard let frame = received.readLengthPrefixedSlice(as: UInt16.self) else { return }
            frames.yield(frame)
            context.close(promise: nil)
        }

        func channelInactive(context: ChannelHandlerContext) { frames.finish() }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { frames.finish(throwing: error) }
    }
}
