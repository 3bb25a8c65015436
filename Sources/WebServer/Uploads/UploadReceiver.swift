internal import Glibc
internal import NIOCore
internal import NIOPosix

/// The body of an upload on its way from its connection into a pipe. One piece at a time is in between: a connection is read
/// no faster than the other end of the pipe is.
///
/// It belongs to the connection's event loop.
final class UploadReceiver {
    enum Progress: Equatable {
        /// All input has been taken, and there is more to come.
        case needsInput
        /// Something is on its way into the pipe: `onWritable` is called when it is there.
        case writePending
        /// All has come, or the rest is not wanted.
        case finished
        /// What came is no body.
        case malformed
        /// More has come than is allowed.
        case tooLarge
    }

    let body: UploadBody
    private var decoder: BodyDecoder
    private var pipe: (any Channel)?
    private var isWriting = true
    private var isClosed = false
    /// Whether a call is under way: what it writes may be there before it returns.
    private var isConsuming = false
    private let onWritable: () -> Void
    private let endsWithStream: Bool
    /// How many bytes may still come.
    private var remainingAllowance: UInt64
    /// Whether the client has said that it sends no more.
    var isInputClosed = false

    /// Whether the client is to send more now.
    private(set) var isAwaitingInput = false
    /// Whether the end of the body was found.
    private(set) var isBodyComplete = false

    /// Opens a pipe; nil if the system has no descriptors left.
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

    /// Takes what is there of the body, and leaves what comes after it.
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
            // A copy of the reference: the bytes must not change while they are read.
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

    /// The client sends no more, although something is missing; or it is gone.
    func cancel() {
        body.cancel()
        close()
    }

    /// Whoever reads finds the end.
    func close() {
        isClosed = true
        pipe?.close(promise: nil)
        pipe = nil
    }
}
