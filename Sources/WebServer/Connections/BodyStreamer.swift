internal import Glibc
internal import NIOCore

extension OpenFile {
    /// A part of the file, at most `limit` bytes; nil if it can't be read.
    ///
    /// It is for what `sendfile` can't do: what is encrypted goes through this process.
    func read(_ range: Range<Int>, atMost limit: Int) -> ByteBuffer? {
        var buffer = ByteBuffer()
        let wanted = min(range.count, limit)
        let count = buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: wanted) { destination in
            let address = destination.baseAddress
            let count = withDescriptor { pread($0, address, wanted, off_t(range.lowerBound)) }
            return max(0, count)
        }
        return count > 0 ? buffer : nil
    }
}

/// Sends a response's body piece by piece, the next one when the client's system has taken the one before.
final class BodyStreamer {
    /// Gives the beginning of this part of the body; nil if it can't be read.
    typealias Source = (_ part: Range<Int>, _ limit: Int) -> ByteBuffer?

    /// What is in memory and longer than this is sent so where each client needs a copy of its own.
    static let maxChunkSize = 32 << 10

    private let read: Source
    private var remaining: Range<Int>
    private let send: (_ piece: ByteBuffer, _ isLast: Bool, _ sent: EventLoopPromise<Void>) -> Void
    private let eventLoop: any EventLoop
    /// Since when one piece has followed the other without a pause.
    private var sliceStart = NIODeadline.now()
    private var isSending = false
    private let done: EventLoopPromise<Void>

    /// `send` puts a piece on the connection.
    init(
        _ range: Range<Int>, of read: @escaping Source, on eventLoop: any EventLoop,
        send: @escaping (ByteBuffer, Bool, EventLoopPromise<Void>) -> Void
    ) {
        (self.read, remaining, self.eventLoop, self.send) = (read, range, eventLoop, send)
        done = eventLoop.makePromise()
    }

    /// The bytes of a buffer, which stays as it is.
    static func source(_ body: ByteBuffer) -> Source {
        { part, limit in
            body.getSlice(at: body.readerIndex + part.lowerBound, length: min(part.count, limit))
        }
    }

    /// Begins. The result comes when the last piece has been taken, or with the error that has ended it.
    func start() -> EventLoopFuture<Void> {
        sendNextChunk()
        return done.futureResult
    }

    private func sendNextChunk() {
        guard let chunk = read(remaining, Self.maxChunkSize) else { return done.fail(ChannelError.eof) }
        remaining = (remaining.lowerBound + chunk.readableBytes)..<remaining.upperBound
        let isLast = remaining.isEmpty
        let sent = eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete { result in
            switch result {
            case .failure(let error): self.done.fail(error)
            case .success: if isLast { self.done.succeed() } else { self.continueOrYield() }
            }
        }
        // It may be called from within the write before, which goes on afterwards.
        let wasSending = isSending
        isSending = true
        send(chunk, isLast, sent)
        isSending = wasSending
    }

    private func continueOrYield() {
        if isSending, .now() - sliceStart < TimeSlice.maxDuration { return sendNextChunk() }
        let resume = {
            self.sliceStart = .now()
            self.sendNextChunk()
        }
        // This may also come from within a write, which would then go on and on.
        if isSending {
            TimeSlice.resumeAfterYielding(on: eventLoop, resume)
        } else {
            eventLoop.assumeIsolated().execute(resume)
        }
    }
}
