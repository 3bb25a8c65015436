internal import Glibc
internal import NIOCore

/// Puts responses on a channel: small ones are gathered into one buffer, so that many go out in one system call.
///
/// A class, for the channel may call back while it takes what is written.
final class ResponseWriter {
    /// Bodies up to this size are copied behind their head: cheaper than one more element of a vectored write.
    private static let maxCopiedBodySize = 16 << 10
    /// The gathered bytes are handed to the channel at this size at the latest.
    static let coalescingLimit = 32 << 10

    private let isEncrypted: Bool
    private let reusableBuffer: ReusableBuffer
    private var buffer = ByteBuffer()
    /// How many of the written bytes were flushed, or will be by a batch.
    private var bytesFlushed: UInt64 = 0
    /// How many bytes were handed to the channel.
    private(set) var bytesWritten: UInt64 = 0
    /// Whether a file is on its way. At most one is: each holds a descriptor, however few of its bytes are asked for.
    private(set) var isSendingFile = false

    /// `isEncrypted`: the channel takes only bytes, because they must be encrypted first.
    init(isEncrypted: Bool = false, reusableBuffer: ReusableBuffer) {
        (self.isEncrypted, self.reusableBuffer) = (isEncrypted, reusableBuffer)
    }

    private func wrap(_ bytes: ByteBuffer) -> NIOAny { isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)) }

    /// Tells a client to send its request's body.
    func appendContinue() { buffer.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n") }

    /// Adds bytes as they are.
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

    /// Adds a few lines, which `write` puts behind the others.
    func append(to context: ChannelHandlerContext, _ write: (inout ByteBuffer) -> Void) {
        if buffer.capacity == 0 { buffer = reusableBuffer.take() }
        write(&buffer)
        if buffer.readableBytes >= Self.coalescingLimit { self.writeBuffered(to: context) }
    }

    /// Adds a response. `connection` is its last line, if it needs one.
    ///
    /// For a file, the result comes when it has been sent; ``finishFile(_:)`` must be called then.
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

    /// A head and its file leave in full packets: the socket is corked until the file's last byte is with the system.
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
        // The closure holds the file open.
        return promise.futureResult.always { _ in withExtendedLifetime(file) {} }
    }

    private func stream(
        _ range: Range<Int>, of source: @escaping BodyStreamer.Source, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void> {
        isSendingFile = true
        Self.setCorked(true, context.channel)
        writeBuffered(to: context)
        let streamer = BodyStreamer(range, of: source, on: context.eventLoop) { chunk, _, sent in
            self.bytesWritten += UInt64(chunk.readableBytes)
            context.writeAndFlush(self.wrap(chunk), promise: sent)
        }
        // Where a file breaks off, only the end of the connection tells the client.
        let sent = streamer.start()
        sent.assumeIsolated().whenFailure { _ in context.close(promise: nil) }
        return sent
    }

    /// A file has been sent.
    func finishFile(_ channel: any Channel) {
        isSendingFile = false
        Self.setCorked(false, channel)
    }

    private static func setCorked(_ isCorked: Bool, _ channel: any Channel) {
        let option = ChannelOptions.Types.SocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_CORK))
        // It fails on a connection that has just ended, where nothing depends on it.
        try? channel.syncOptions?.setOption(option, value: isCorked ? 1 : 0)
    }

    /// Hands what was gathered to the channel.
    private func writeBuffered(to context: ChannelHandlerContext) {
        guard buffer.readableBytes > 0 else { return }
        bytesWritten += UInt64(buffer.readableBytes)
        context.write(wrap(buffer), promise: nil)
        reusableBuffer.recycle(&buffer)
    }

    /// Sends all; with a `batch`, together with what other connections send.
    func flush(_ context: ChannelHandlerContext, in batch: FlushBatch? = nil) {
        if batch != nil {
            // The channel keeps what it gets until the round ends, and the next connection needs the spare buffer before that.
            let copy = buffer.withUnsafeReadableBytes { ByteBuffer(bytes: $0) }
            reusableBuffer.recycle(&buffer)
            buffer = copy
        }
        writeBuffered(to: context)
        guard bytesFlushed != bytesWritten || isSendingFile else { return }
        bytesFlushed = bytesWritten
        if let batch { batch.flush(context) } else { context.flush() }
    }

    /// Sends all; the result comes when the system has taken the last byte.
    func finish(_ context: ChannelHandlerContext) -> EventLoopFuture<Void> {
        let promise = context.eventLoop.makePromise(of: Void.self)
        bytesWritten += UInt64(buffer.readableBytes)
        context.writeAndFlush(wrap(buffer), promise: promise)
        reusableBuffer.recycle(&buffer)
        return promise.futureResult
    }
}
