internal import NIOCore
internal import Synchronization
internal import Wire

/// Responses of any length from a peer's daemon, with backpressure. Each kind of request has a service name.
package final class PeerStreams: Sendable {
    /// Takes the next bytes of a response.
    package typealias Sink = (ArraySlice<UInt8>) async throws -> Void
    /// Sends the response to a request, and returns a trailer of at most 64 KiB. If it throws, the peer gets no trailer.
    package typealias Handler = @concurrent @Sendable (_ request: [UInt8], _ send: Sink) async throws -> [UInt8]

    private let pool: ExchangeConnectionPool
    private let handlers = Mutex([String: Handler]())

    private static let maxFrameBytes = 64 << 10
    /// How long the receiver may stop reading, for example while it waits for a slow disk or retries an upload.
    private static let writeTimeout = TimeAmount.minutes(15)

    init(pool: ExchangeConnectionPool) { self.pool = pool }

    /// Lets peers use a service, or with nil no longer.
    package func setHandler(for service: String, _ handler: Handler?) { handlers.withLock { $0[service] = handler } }

    /// Passes a peer's response to `sink`, and returns its trailer. `timeout` limits each wait for bytes.
    ///
    /// Throws a ``ControlCallError``, or what `sink` throws.
    package func read(_ service: String, request: [UInt8], from peer: Peer, timeout: Duration, to sink: Sink)
        async throws -> [UInt8]
    {
        var writer = ByteWriter()
        writer.writeString(service)
        writer.writeBytes(request)
        guard writer.bytes.count <= Frames.maxRequestBytes else { throw ControlCallError.requestTooLarge }
        // A pooled connection may have died unnoticed, and couldn't be retried once the peer has started.
        guard var connection = try? await pool.connect(to: peer.address) else { throw ControlCallError.unreachable }
        defer { connection.stream.close() }
        connection.stream.timeouts.read = TimeAmount(timeout)
        try? await connection.sendRequest(.stream, writer.bytes)
        while true {
            guard let (kind, count) = try? await connection.readResponseHeader(), count <= Self.maxFrameBytes,
                let payload = try? await connection.stream.read(count).elements
            else { throw ControlCallError.unreachable }
            switch kind {
            case .streamData: try await sink(payload[...])
            case .streamEnd: return payload
            default: throw kind == .unsupported ? ControlCallError.unsupported : ControlCallError.unreachable
            }
        }
    }

    /// Responds to a peer's request.
    func respond(to request: [UInt8], on connection: ByteStream) async throws {
        var stream = connection
        stream.timeouts.write = Self.writeTimeout
        var reader = ByteReader(request)
        let service = try reader.readString()
        guard let handler = handlers.withLock({ $0[service] }) else {
            return try await Self.send(.unsupported, [], on: stream)
        }
        let trailer = try await handler(Array(reader.readRemainingBytes())) { [stream] bytes in
            for start in stride(from: bytes.startIndex, to: bytes.endIndex, by: Self.maxFrameBytes) {
                try await Self.send(.streamData, bytes[start...].prefix(Self.maxFrameBytes), on: stream)
            }
        }
        try await Self.send(.streamEnd, trailer[...], on: stream)
    }

    private static func send(_ kind: Frames.ResponseKind, _ bytes: ArraySlice<UInt8>, on stream: ByteStream)
        async throws
    {
        var frame = ByteBuffer(bytes: Frames.header(kind.rawValue, count: bytes.count))
        frame.writeBytes(bytes)
        try await stream.closingWhenCancelled(stream.write(frame))
    }
}
