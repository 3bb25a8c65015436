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
        /// Something is on its way into the pipe: `whenTaken` is called when it is there.
        case isBusy
        /// All has come, or the rest is not wanted.
        case hasAll
        /// What came is no body.
        case refused
        /// More has come than is allowed.
        case isTooLarge
    }

    let body: UploadBody
    private var reader: BodyReader
    private var pipe: (any Channel)?
    private var isWriting = true
    private var isClosed = false
    /// Whether a call is under way: what it writes may be there before it returns.
    private var isTaking = false
    private let whenTaken: () -> Void
    private let isOpenEnded: Bool
    /// How many bytes may still come.
    private var room: UInt64
    /// Whether the client has said that it sends no more.
    var inputHasEnded = false

    /// Whether the client is to send more now.
    private(set) var isWaiting = false
    /// Whether the end of the body was found.
    private(set) var hasEnded = false

    /// Opens a pipe; nil if the system has no descriptors left.
    init?(
        _ kind: RequestBody, atMost limit: UInt64, on eventLoop: any EventLoop, respond: @escaping UploadBody.Respond,
        whenTaken: @escaping () -> Void
    ) {
        var ends: [Int32] = [-1, -1]
        let kindOfSocket = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard socketpair(AF_UNIX, kindOfSocket, 0, &ends) == 0 else { return nil }
        let writing = ends[1]
        body = UploadBody(descriptor: ends[0], respond: respond)
        reader = BodyReader(kind)
        isOpenEnded = kind == .untilEnd
        self.whenTaken = whenTaken
        room = limit
        let opened = NIOPipeBootstrap(group: eventLoop).takingOwnershipOfDescriptor(output: writing)
        opened.assumeIsolated().whenComplete { result in
            switch result {
            case .success(let channel):
                self.pipe = channel
                if self.isClosed { self.close() }
            case .failure: Glibc.close(writing)
            }
            self.isWriting = false
            self.whenTaken()
        }
    }

    /// Takes what is there of the body, and leaves what comes after it.
    func take(_ input: inout ByteBuffer) -> Progress {
        isTaking = true
        defer { isTaking = false }
        let progress = pass(&input)
        isWaiting = progress == .needsInput
        return progress
    }

    private func pass(_ input: inout ByteBuffer) -> Progress {
        guard !isWriting else { return .isBusy }
        guard !isClosed, let pipe, pipe.isActive else { return .hasAll }
        if hasEnded { return finish() }
        var content = ByteBuffer()
        reading: while true {
            // A copy of the reference: the bytes must not change while they are read.
            let bytes = input
            switch reader.read(bytes.readableBytesUInt8Span) {
            case .incomplete:
                input.clear()
                guard inputHasEnded else { break reading }
                guard isOpenEnded else {
                    breakOff()
                    return .refused
                }
                hasEnded = true
                break reading
            case .content(let range):
                guard UInt64(range.count) <= room else {
                    breakOff()
                    return .isTooLarge
                }
                room -= UInt64(range.count)
                input.moveReaderIndex(forwardBy: range.lowerBound)
                if var piece = input.readSlice(length: range.count) {
                    if content.readableBytes == 0 { content = piece } else { content.writeBuffer(&piece) }
                }
            case .ended(let count):
                input.moveReaderIndex(forwardBy: count)
                hasEnded = true
                break reading
            case .refused:
                breakOff()
                return .refused
            }
        }
        guard content.readableBytes > 0 else { return hasEnded ? finish() : .needsInput }
        isWriting = true
        pipe.writeAndFlush(content).assumeIsolated().whenComplete { _ in
            self.isWriting = false
            if !self.isTaking { self.whenTaken() }
        }
        return isWriting ? .isBusy : hasEnded ? finish() : .needsInput
    }

    private func finish() -> Progress {
        body.complete()
        close()
        return .hasAll
    }

    /// The client sends no more, although something is missing; or it is gone.
    func breakOff() {
        body.breakOff()
        close()
    }

    /// Whoever reads finds the end.
    func close() {
        isClosed = true
        pipe?.close(promise: nil)
        pipe = nil
    }
}
