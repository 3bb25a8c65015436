internal import Glibc
internal import NIOCore

extension OpenFile {
    /// Reads at most `limit` bytes from the start of `range`; nil if the read fails.
    ///
    /// Used over TLS, where `sendfile` is impossible because this process must encrypt the bytes.
    func read(_ range: Range<Int>, atMost limit: Int) -> ByteBuffer? {
        var buffer = ByteBuffer()
        let length = min(range.count, limit)
        let count = buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: length) { destination in
            let address = destination.baseAddress
            let count = withDescriptor { pread($0, address, length, off_t(range.lowerBound)) }
            return max(0, count)
        }
        return count > 0 ? buffer : nil
    }
}

/// Sends a response body in chunks, writing each one only after the previous write has completed.
final class BodyStreamer {
    /// Reads at most `limit` bytes from the start of `part`; nil if the read fails.
    typealias Source = (_ part: Range<Int>, _ limit: Int) -> ByteBuffer?

    /// The chunk size. Larger in-memory bodies are also streamed when each client needs its own encrypted copy.
    static let maxChunkSize = 32 << 10

    private let read: Source
    private var remaining: Range<Int>
    private let send: (_ chunk: ByteBuffer, _ sent: EventLoopPromise<Void>) -> Void
    private let eventLoop: any EventLoop
    /// When the current run of chunks without yielding to the event loop started.
    private var sliceStart = NIODeadline.now()
    /// Whether a call to `send` is on the stack.
    private var isSending = false
    private let completion: EventLoopPromise<Void>

    /// `send` writes one chunk to the connection.
    init(
        _ range: Range<Int>, of read: @escaping Source, on eventLoop: any EventLoop,
        send: @escaping (ByteBuffer, EventLoopPromise<Void>) -> Void
    ) {
        (self.read, remaining, self.eventLoop, self.send) = (read, range, eventLoop, send)
        completion = eventLoop.makePromise()
    }

    /// A source that returns slices of `body` without consuming it.
    static func source(_ body: ByteBuffer) -> Source {
        { part, limit in
            body.getSlice(at: body.readerIndex + part.lowerBound, length: min(part.count, limit))
        }
    }

    /// Starts sending. The future succeeds when the last chunk is written, or fails with the first error.
    func start() -> EventLoopFuture<Void> {
        sendNextChunk()
        return completion.futureResult
    }

    private func sendNextChunk() {
        guard let chunk = read(remaining, Self.maxChunkSize) else { return completion.fail(ChannelError.eof) }
        remaining = (remaining.lowerBound + chunk.readableBytes)..<remaining.upperBound
        let isLast = remaining.isEmpty
        let sent = eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete { result in
            switch result {
            case .failure(let error): self.completion.fail(error)
            case .success: if isLast { self.completion.succeed() } else { self.continueOrYield() }
            }
        }
        // This can be called reentrantly from the previous write.
        let wasSending = isSending
        isSending = true
        send(chunk, sent)
        isSending = wasSending
    }

    /// Sends the next chunk at once, or later if the time slice is used up or the last write was asynchronous.
    private func continueOrYield() {
        if isSending, .now() - sliceStart < TimeSlice.maxDuration { return sendNextChunk() }
        let resume = {
            self.sliceStart = .now()
            self.sendNextChunk()
        }
        // Never continue inline here: the completion may come from within a write, which would then never return.
        if isSending {
            TimeSlice.resumeAfterYielding(on: eventLoop, resume)
        } else {
            eventLoop.assumeIsolated().execute(resume)
        }
    }
}
