internal import Glibc
internal import HTTPCore
internal import NIOCore

/// Writes HTTP/1 responses to a channel, coalescing small ones into one buffer to save system calls.
///
/// This is a class because the channel may call back reentrantly during a write.
final class ResponseWriter {
    /// Bodies up to this size are copied after their head, which is cheaper than another element in a vectored write.
    private static let maxCopiedBodySize = 16 << 10
    /// The size at which the coalescing buffer is written to the channel.
    static let coalescingLimit = 32 << 10

    private let isEncrypted: Bool
    private let reusableBuffer: ReusableBuffer
    private var buffer = ByteBuffer()
    /// The number of written bytes that have been flushed or are queued in a ``FlushBatch``.
    private var bytesFlushed: UInt64 = 0
    /// The number of bytes written to the channel.
    private(set) var bytesWritten: UInt64 = 0
    /// Whether a file or a streamed body is being sent. Only one is sent at a time, because a file holds a descriptor.
    private(set) var isSendingFile = false

    /// `isEncrypted` means that the channel uses TLS, so it accepts only byte buffers and no file regions.
    init(isEncrypted: Bool = false, reusableBuffer: ReusableBuffer) {
        (self.isEncrypted, self.reusableBuffer) = (isEncrypted, reusableBuffer)
    }

    private func wrap(_ bytes: ByteBuffer) -> NIOAny { isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)) }

    /// Appends a `100 Continue` response.
    func appendContinue() { buffer.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n") }

    /// Appends raw bytes.
    func append(_ bytes: ByteBuffer, to context: ChannelHandlerContext) {
        if buffer.capacity == 0 { buffer = reusableBuffer.take() }
        if bytes.readableBytes <= Self.maxCopiedBodySize {
            buffer.writeImmutableBuffer(bytes)
            if buffer.readableBytes >= Self.coalescingLimit { writeBuffered(to: context) }
        } else {
            writeBuffered(to: context)
            bytesWritten += UInt64(bytes.readableBytes)
            context.write(wrap(bytes), promise: nil)
        }
    }

    /// Appends the few bytes that `write` puts into the coalescing buffer.
    func append(to context: ChannelHandlerContext, _ write: (inout ByteBuffer) -> Void) {
        if buffer.capacity == 0 { buffer = reusableBuffer.take() }
        write(&buffer)
        if buffer.readableBytes >= Self.coalescingLimit { self.writeBuffered(to: context) }
    }

    /// Appends a response. `connection` is the `Connection` header line, if one is needed.
    ///
    /// For a file or a streamed body, returns a future that completes once it is sent. The caller must then call
    /// ``finishFile(_:)``.
    func append(
        _ response: Response, commonHeaders: ByteBuffer, connection: StaticString?, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void>? {
        if buffer.capacity == 0 { buffer = reusableBuffer.take() }
        buffer.writeImmutableBuffer(response.head.bytes)
        buffer.writeImmutableBuffer(commonHeaders)
        if let connection { buffer.writeStaticString(connection) }
        buffer.writeStaticString("\r\n")
        switch response.body {
        case .none: break
        case .memory(let body) where body.readableBytes <= Self.maxCopiedBodySize: buffer.writeImmutableBuffer(body)
        case .memory(let body) where isEncrypted && body.readableBytes > BodyStreamer.maxChunkSize:
            return stream(0..<body.readableBytes, of: BodyStreamer.source(body), to: context)
        case .memory(let body):
            writeBuffered(to: context)
            bytesWritten += UInt64(body.readableBytes)
            let sent = response.bodyOwner.map { owner in
                let sent = context.eventLoop.makePromise(of: Void.self)
                sent.futureResult.whenComplete { _ in withExtendedLifetime(owner) {} }
                return sent
            }
            context.write(wrap(body), promise: sent)
        case .file(let file, let range): return sendFile(file, range, to: context)
        }
        if buffer.readableBytes >= Self.coalescingLimit { writeBuffered(to: context) }
        return nil
    }

    /// Sends a file with `TCP_CORK` set until its last byte is written, so that head and body go out in full packets.
    private func sendFile(
        _ file: OpenFile, _ range: Range<Int>, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void> {
        if isEncrypted { return stream(range, of: { file.read($0, atMost: $1) }, to: context) }
        isSendingFile = true
        Self.setCorked(true, context.channel)
        writeBuffered(to: context)
        bytesWritten += UInt64(range.count)
        let promise = context.eventLoop.makePromise(of: Void.self)
        context.write(NIOAny(IOData.fileRegion(file.region(range))), promise: promise)
        // The closure keeps the file open until the write completes.
        return promise.futureResult.always { _ in withExtendedLifetime(file) {} }
    }

    /// Sends a body in chunks, for TLS. The future completes when the last chunk is written.
    private func stream(
        _ range: Range<Int>, of source: @escaping BodyStreamer.Source, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void> {
        isSendingFile = true
        Self.setCorked(true, context.channel)
        writeBuffered(to: context)
        let streamer = BodyStreamer(range, of: source, on: context.eventLoop) { chunk, sent in
            self.bytesWritten += UInt64(chunk.readableBytes)
            context.writeAndFlush(self.wrap(chunk), promise: sent)
        }
        // If the file can't be read to its end, closing the connection is the only way to tell the client.
        let sent = streamer.start()
        sent.assumeIsolated().whenFailure { _ in context.close(promise: nil) }
        return sent
    }

    /// Uncorks the socket after a file has been sent.
    func finishFile(_ channel: any Channel) {
        isSendingFile = false
        Self.setCorked(false, channel)
    }

    private static func setCorked(_ isCorked: Bool, _ channel: any Channel) {
        let option = ChannelOptions.Types.SocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_CORK))
        // This fails only on a closed connection, where it doesn't matter.
        try? channel.syncOptions?.setOption(option, value: isCorked ? 1 : 0)
    }

    /// Writes the coalescing buffer to the channel.
    private func writeBuffered(to context: ChannelHandlerContext) {
        guard buffer.readableBytes > 0 else { return }
        bytesWritten += UInt64(buffer.readableBytes)
        context.write(wrap(buffer), promise: nil)
        reusableBuffer.recycle(&buffer)
    }

    /// Writes and flushes all output. With a `batch`, the flush is combined with those of other connections.
    func flush(_ context: ChannelHandlerContext, in batch: FlushBatch? = nil) {
        if batch != nil {
            // Copy, because the channel holds the bytes until the batch is flushed and the next connection needs the
            // reusable buffer sooner.
            let copy = buffer.withUnsafeReadableBytes { ByteBuffer(bytes: $0) }
            reusableBuffer.recycle(&buffer)
            buffer = copy
        }
        writeBuffered(to: context)
        guard bytesFlushed != bytesWritten || isSendingFile else { return }
        bytesFlushed = bytesWritten
        if let batch { batch.flush(context) } else { context.flush() }
    }

    /// Flushes the remaining output. The future completes when the kernel has accepted the last byte.
    func finish(_ context: ChannelHandlerContext) -> EventLoopFuture<Void> {
        let promise = context.eventLoop.makePromise(of: Void.self)
        bytesWritten += UInt64(buffer.readableBytes)
        context.writeAndFlush(wrap(buffer), promise: promise)
        reusableBuffer.recycle(&buffer)
        return promise.futureResult
    }
}
