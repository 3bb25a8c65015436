internal import Glibc
internal import HTTPCore
internal import NIOCore

/// Writes HTTP/1 responses to a connection, coalescing small ones to save system calls.
///
/// This is a class because the channel may call back reentrantly during a write.
final class ResponseWriter: BatchFlushable {
    /// Bodies up to this size are always copied after their head, which is cheaper than a vectored write.
    private static let maxInlineBodySize = 2 << 10
    /// Bodies up to this size are copied if more output follows, or if they are to share a TLS record with their head.
    private static let maxCopiedBodySize = 16 << 10
    /// The size at which the coalescing buffer is written to the channel.
    static let coalescingLimit = 32 << 10
    /// Larger files always go through the channel, because one system call for them would hold up the event loop.
    private static let maxDirectFileSize = 2 << 20

    private let isEncrypted: Bool
    private let pool: BufferPool
    /// Nil over TLS, and until ``attach(_:)``.
    private var socket: DirectSocket?
    /// The pending output: the coalescing buffer, and then a body that isn't copied, with the owner of its memory.
    private var buffer: ByteBuffer?
    private var body: (bytes: ByteBuffer, owner: PreparedFile?)?
    /// Set while the writer is in a ``FlushBatch``.
    private var batchedContext: ChannelHandlerContext?
    /// Whether the channel has output that hasn't been flushed.
    private var needsChannelFlush = false
    /// The number of bytes written to the channel or its socket.
    private(set) var bytesWritten: UInt64 = 0
    /// Whether a file or a streamed body is being sent. Only one is sent at a time, because a file holds a descriptor.
    private(set) var isSendingFile = false
    /// Completes when the body that is being streamed has been written.
    private var streamEnd: EventLoopFuture<Void>?

    /// `isEncrypted` means that the channel uses TLS, so it accepts only byte buffers and no file regions.
    init(isEncrypted: Bool = false, pool: BufferPool) { (self.isEncrypted, self.pool) = (isEncrypted, pool) }

    /// Lets the writer use the socket of a channel whose pipeline has no outbound handler.
    func attach(_ channel: any Channel) { if !isEncrypted { socket = DirectSocket(channel) } }

    /// Drops the references to a channel that has closed.
    func detach() { (socket, batchedContext, buffer, body) = (nil, nil, nil, nil) }

    private func wrap(_ bytes: ByteBuffer) -> NIOAny { isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)) }

    // MARK: Appending

    /// Appends a `100 Continue` response.
    func appendContinue(to context: ChannelHandlerContext) {
        append(to: context) { $0.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n") }
    }

    /// Appends raw bytes.
    func append(_ bytes: ByteBuffer, to context: ChannelHandlerContext) {
        guard bytes.readableBytes > Self.maxCopiedBodySize else {
            return append(to: context) { $0.writeImmutableBuffer(bytes) }
        }
        writePending(to: context)
        write(bytes, to: context)
    }

    /// Appends the few bytes that `write` puts into the coalescing buffer.
    func append(to context: ChannelHandlerContext, _ write: (inout ByteBuffer) -> Void) {
        if body != nil { mergeBody(context) }
        var bytes = buffer.take() ?? pool.take()
        write(&bytes)
        let isFull = bytes.readableBytes >= Self.coalescingLimit
        buffer = consume bytes
        if isFull { writePending(to: context) }
        // The TLS handler holds writes until a flush, and the channel's writability doesn't count them.
        if isEncrypted, needsChannelFlush { flushChannel(context) }
    }

    /// Appends a response. `connection` is the `Connection` header line, if one is needed.
    ///
    /// For a file or a streamed body, returns a future that completes once it is sent. The caller must then call
    /// ``finishFile(_:)``.
    func append(
        _ response: Response, commonHeaders: ByteBuffer, connection: StaticString?, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void>? {
        append(to: context) { buffer in
            buffer.writeImmutableBuffer(response.head.bytes)
            buffer.writeImmutableBuffer(commonHeaders)
            if let connection { buffer.writeStaticString(connection) }
            buffer.writeStaticString("\r\n")
            if case .memory(let bytes) = response.body, bytes.readableBytes <= Self.maxInlineBodySize {
                buffer.writeImmutableBuffer(bytes)
            }
        }
        switch response.body {
        case .memory(let bytes) where isEncrypted && bytes.readableBytes > BodyStreamer.maxChunkSize:
            return stream(0..<bytes.readableBytes, of: BodyStreamer.source(bytes), to: context)
        case .memory(let bytes) where bytes.readableBytes > Self.maxInlineBodySize: body = (bytes, response.bodyOwner)
        case .file(let file, let range): return sendFile(file, range, to: context)
        case .none, .memory: break
        }
        return nil
    }

    /// Copies the pending body into the coalescing buffer, or writes both to the channel if it is large.
    private func mergeBody(_ context: ChannelHandlerContext) {
        guard let bytes = body?.bytes, bytes.readableBytes <= Self.maxCopiedBodySize else {
            return writePending(to: context)
        }
        var merged = buffer.take() ?? pool.take()
        merged.writeImmutableBuffer(bytes)
        body = nil
        buffer = consume merged
    }

    // MARK: Files

    /// Sends a file, and returns nil if the socket has taken all of it at once. Otherwise `TCP_CORK` is set until its last
    /// byte is written, so that it goes out in full packets.
    private func sendFile(
        _ file: OpenFile, _ range: Range<Int>, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void>? {
        if isEncrypted { return stream(range, of: { file.read($0, atMost: $1) }, to: context) }
        let sentCount = range.count <= Self.maxDirectFileSize ? sendDirectly(file, range) : 0
        guard sentCount < range.count || buffer != nil else { return nil }
        let range = range.dropFirst(sentCount)
        isSendingFile = true
        Self.setCorked(true, context.channel)
        writePending(to: context)
        bytesWritten += UInt64(range.count)
        socket?.recordChannelWrite()
        let promise = context.eventLoop.makePromise(of: Void.self)
        context.write(NIOAny(IOData.fileRegion(file.region(range))), promise: promise)
        // The closure keeps the file open until the write completes.
        return promise.futureResult.always { _ in withExtendedLifetime(file) {} }
    }

    /// Sends as much of the coalescing buffer and then the file as the socket takes at once. Returns the file's part of that.
    private func sendDirectly(_ file: OpenFile, _ range: Range<Int>) -> Int {
        guard socket != nil, !needsChannelFlush, var head = buffer.take() else { return 0 }
        let headSize = head.readableBytes
        let count = file.withDescriptor { socket?.send(head, file: $0, range) ?? 0 }
        bytesWritten += UInt64(count)
        head.moveReaderIndex(forwardBy: min(count, headSize))
        if count < headSize { buffer = head } else { pool.recycle(consume head) }
        return max(0, count - headSize)
    }

    /// Sends a body in chunks, for TLS. The future completes when the last chunk is written.
    private func stream(
        _ range: Range<Int>, of source: @escaping BodyStreamer.Source, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void> {
        isSendingFile = true
        Self.setCorked(true, context.channel)
        writePending(to: context)
        let streamer = BodyStreamer(range, of: source, on: context.eventLoop) { chunk, sent in
            self.bytesWritten += UInt64(chunk.readableBytes)
            context.writeAndFlush(self.wrap(chunk), promise: sent)
        }
        // If the file can't be read to its end, closing the connection is the only way to tell the client.
        let sent = streamer.start()
        streamEnd = sent
        sent.assumeIsolated().whenFailure { _ in context.close(promise: nil) }
        return sent
    }

    /// Uncorks the socket after a file has been sent.
    func finishFile(_ channel: any Channel) {
        (isSendingFile, streamEnd) = (false, nil)
        Self.setCorked(false, channel)
    }

    private static func setCorked(_ isCorked: Bool, _ channel: any Channel) {
        let option = ChannelOptions.Types.SocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_CORK))
        // This fails only on a closed connection, where it doesn't matter.
        try? channel.syncOptions?.setOption(option, value: isCorked ? 1 : 0)
    }

    // MARK: Flushing

    private func write(_ bytes: ByteBuffer, to context: ChannelHandlerContext, promise: EventLoopPromise<Void>? = nil) {
        bytesWritten += UInt64(bytes.readableBytes)
        needsChannelFlush = true
        socket?.recordChannelWrite()
        context.write(wrap(bytes), promise: promise)
    }

    /// Writes the pending output to the channel.
    private func writePending(to context: ChannelHandlerContext) {
        if let size = body?.bytes.readableBytes, size <= Self.maxCopiedBodySize { mergeBody(context) }
        // Take both first, because a write can call back.
        let (bytes, body) = (buffer.take(), body.take())
        if let bytes {
            if bytes.readableBytes > 0 { write(bytes, to: context) }
            pool.recycle(bytes)
        }
        guard let body else { return }
        let sent = body.owner.map { owner in
            let sent = context.eventLoop.makePromise(of: Void.self)
            sent.futureResult.whenComplete { _ in withExtendedLifetime(owner) {} }
            return sent
        }
        write(body.bytes, to: context, promise: sent)
    }

    /// Sends as much of the pending output as the socket takes at once. Returns whether that was all of it.
    /// With `isLast`, the sending side is then shut down.
    private func sendPendingDirectly(isLast: Bool = false) -> Bool {
        guard socket != nil, !needsChannelFlush, !isSendingFile, var bytes = buffer.take() else { return false }
        let count = socket?.send(bytes, body?.bytes, hasMore: isLast) ?? 0
        bytesWritten += UInt64(count)
        guard count < bytes.readableBytes + (body?.bytes.readableBytes ?? 0) else {
            if isLast, count > 0 { socket?.shutDown() }
            pool.recycle(consume bytes)
            body = nil
            return true
        }
        body?.bytes.moveReaderIndex(forwardBy: max(0, count - bytes.readableBytes))
        bytes.moveReaderIndex(forwardBy: min(count, bytes.readableBytes))
        buffer = bytes
        return false
    }

    /// Sends all output. With a `batch`, that happens at the end of this event loop iteration.
    func flush(_ context: ChannelHandlerContext, in batch: FlushBatch? = nil) {
        guard buffer != nil || body != nil || needsChannelFlush || isSendingFile else { return }
        if let batch {
            if batchedContext == nil { batch.add(self) }
            batchedContext = context
        } else if !sendPendingDirectly() {
            writePending(to: context)
            flushChannel(context)
        }
    }

    private func flushChannel(_ context: ChannelHandlerContext) {
        needsChannelFlush = false
        context.flush()
    }

    func flushBatched() { if let context = batchedContext.take() { flush(context) } }

    /// Flushes the remaining output. The future completes when the kernel has accepted the last byte.
    /// - Parameter willClose: Whether the caller closes the channel then, so that the FIN can go with the last byte.
    func finish(_ context: ChannelHandlerContext, willClose: Bool) -> EventLoopFuture<Void> {
        // A streamed body has only one chunk in the channel at a time.
        if let streamEnd { return streamEnd }
        if sendPendingDirectly(isLast: willClose) { return context.eventLoop.makeSucceededVoidFuture() }
        let promise = context.eventLoop.makePromise(of: Void.self)
        if body != nil { mergeBody(context) }
        write(buffer.take() ?? ByteBuffer(), to: context, promise: promise)
        flushChannel(context)
        return promise.futureResult
    }
}
