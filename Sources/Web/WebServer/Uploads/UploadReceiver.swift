internal import Glibc
internal import HTTPCore
internal import NIOCore
internal import NIOPosix

/// Decodes an upload's body and writes it to a pipe. Only one write is pending at a time, so the pipe's reader applies
/// backpressure to the connection.
///
/// Confined to the connection's event loop.
final class UploadReceiver {
    enum Progress: Equatable {
        /// All input was consumed, and more of the body is expected.
        case needsInput
        /// A write to the pipe is pending; `onWritable` is called when it completes.
        case writePending
        /// The body is complete, or the rest isn't wanted.
        case finished
        /// The body is malformed or truncated.
        case malformed
        /// The body exceeds the size limit.
        case tooLarge
    }

    let body: UploadBody
    private var decoder: BodyDecoder
    private var pipe: (any Channel)?
    /// Whether a write to the pipe is pending. Also true until the pipe is open.
    private var isWriting = true
    private var isClosed = false
    /// Whether ``consume(_:)`` is running, during which a write may complete synchronously.
    private var isConsuming = false
    private let onWritable: () -> Void
    /// Whether the body has no declared length, so that the end of the HTTP/2 stream completes it.
    private let endsWithStream: Bool
    /// How many more bytes the size limit allows.
    private var remainingAllowance: UInt64
    /// Whether the client has ended its stream.
    var isInputClosed = false

    /// Whether the receiver is waiting for the client to send more.
    private(set) var isAwaitingInput = false
    /// Whether the end of the body has been decoded.
    private(set) var isBodyComplete = false

    /// Opens the pipe, a Unix socket pair; nil if there are no file descriptors left.
    init?(
        _ framing: BodyFraming, atMost limit: UInt64, on eventLoop: any EventLoop,
        respond: @escaping UploadBody.ResponseHandler,
        onWritable: @escaping () -> Void
    ) {
        var ends: [Int32] = [-1, -1]
        let socketType = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard socketpair(AF_UNIX, socketType, 0, &ends) == 0 else { return nil }
        let writeEnd = ends[1]
        body = UploadBody(descriptor: ends[0], respond: respond)
        decoder = BodyDecoder(framing)
        endsWithStream = framing == .untilEndOfStream
        self.onWritable = onWritable
        remainingAllowance = limit
        let opened = NIOPipeBootstrap(group: eventLoop).takingOwnershipOfDescriptor(output: writeEnd)
        opened.assumeIsolated().whenComplete { result in
            switch result {
            case .success(let channel):
                self.pipe = channel
                if self.isClosed { self.close() }
            case .failure: Glibc.close(writeEnd)
            }
            self.isWriting = false
            self.onWritable()
        }
    }

    /// Consumes the body's bytes from `input`, leaving anything that follows the body.
    func consume(_ input: inout ByteBuffer) -> Progress {
        isConsuming = true
        defer { isConsuming = false }
        let progress = decodeAndWrite(&input)
        isAwaitingInput = progress == .needsInput
        return progress
    }

    private func decodeAndWrite(_ input: inout ByteBuffer) -> Progress {
        guard !isWriting else { return .writePending }
        guard !isClosed, let pipe, pipe.isActive else { return .finished }
        if isBodyComplete { return finish() }
        var content = ByteBuffer()
        reading: while true {
            // Borrow from a copy-on-write copy, because `input` is mutated while the span is in use.
            let bytes = input
            switch decoder.decode(bytes.readableBytesUInt8Span) {
            case .incomplete:
                input.clear()
                guard isInputClosed else { break reading }
                guard endsWithStream else {
                    cancel()
                    return .malformed
                }
                isBodyComplete = true
                break reading
            case .content(let range):
                guard UInt64(range.count) <= remainingAllowance else {
                    cancel()
                    return .tooLarge
                }
                remainingAllowance -= UInt64(range.count)
                input.moveReaderIndex(forwardBy: range.lowerBound)
                if var slice = input.readSlice(length: range.count) {
                    if content.readableBytes == 0 { content = slice } else { content.writeBuffer(&slice) }
                }
            case .ended(let count):
                input.moveReaderIndex(forwardBy: count)
                isBodyComplete = true
                break reading
            case .malformed:
                cancel()
                return .malformed
            }
        }
        guard content.readableBytes > 0 else { return isBodyComplete ? finish() : .needsInput }
        isWriting = true
        pipe.writeAndFlush(content).assumeIsolated().whenComplete { _ in
            self.isWriting = false
            if !self.isConsuming { self.onWritable() }
        }
        return isWriting ? .writePending : isBodyComplete ? finish() : .needsInput
    }

    private func finish() -> Progress {
        body.markComplete()
        close()
        return .finished
    }

    /// Abandons the upload because the body is invalid or the client is gone.
    func cancel() {
        body.cancel()
        close()
    }

    /// Closes the pipe, so that its reader sees end of file.
    func close() {
        isClosed = true
        pipe?.close(promise: nil)
        pipe = nil
    }
}
