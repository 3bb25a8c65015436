internal import Balancing
internal import Exchange
internal import NIOCore

/// A connection to one copy of an app: for one request at a time, whoever asks.
final class AppConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = IOData

    private enum Phase {
        case idle
        case head
        /// The head is here, and waits for so many bytes of its body: a visitor who has a part of an answer can't get another one.
        case held(UInt64)
        case body(BodyReader)
        /// Another protocol: bytes go both ways until one side ends.
        case open
        case closed
    }

    /// Which copy it leads to.
    let copy: ServedCopy
    /// Whether what is written is encrypted on its way: then only bytes can be.
    private let isEncrypted: Bool
    private var context: ChannelHandlerContext?
    private var phase = Phase.idle
    private var parser: AppAnswerParser
    private var input = ByteBuffer()
    private var listener: (any AppListener)?
    private var request: AppRequest?
    private var answer: AppAnswerHead?
    private var hasWholeRequest = false
    private var isReading = false
    private var isAdvancing = false
    /// Whether it has ended otherwise than it should.
    private var isBroken = false
    private var requests = 0
    /// Since when it has been waiting for a request.
    private(set) var idleSince = NIODeadline.now()
    /// How long it may wait: the app may end it at any moment after that.
    private(set) var keptFor = AppConnection.usual

    /// Node.js keeps a connection for five seconds.
    private static let usual = TimeAmount.seconds(4)
    /// A longer answer goes to the visitor piece by piece.
    private static let mostHeld: UInt64 = 64 << 10
    private static let lineEnd = ByteBuffer(string: "\r\n")

    /// `keepsDate`: answers keep the time that the app has written into them.
    init(to copy: ServedCopy, keepsDate: Bool = false) {
        (self.copy, isEncrypted) = (copy, copy.place.isEncrypted)
        parser = AppAnswerParser(keepsDate: keepsDate)
    }

    /// Whether the next request can use it.
    var isIdle: Bool { if case .idle = phase { context != nil } else { false } }

    /// Whether the other end's system has yet to say that it has got what was sent.
    var isOwed: Bool { context.map { ConnectionEnds.owes($0.channel) } ?? false }

    /// Whether the app can take more of the request's body.
    var isWritable: Bool { context?.channel.isWritable ?? false }
    /// The bytes in the channel's write buffer.
    var unsentBytes: Int { (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    // MARK: The request

    /// Sends the head of a request, whose answer goes to `listener`.
    func begin(_ request: AppRequest, for listener: any AppListener, in batch: FlushBatch? = nil) {
        (self.request, self.listener) = (request, listener)
        (phase, hasWholeRequest) = (.head, request.body == .none)
        requests += 1
        if case .outside(let host) = copy.place { write(request.head(for: host)) } else { write(request.head) }
        // The beginning of its body may be here already.
        if hasWholeRequest, let context {
            if let batch { batch.flush(context) } else { context.flush() }
        }
        read()
    }

    /// A part of the request's body.
    func send(_ content: ByteBuffer) {
        guard content.readableBytes > 0 else { return }
        guard case .length? = request?.body else {
            write(ByteBuffer(string: String(content.readableBytes, radix: 16) + "\r\n"))
            write(content)
            return write(Self.lineEnd)
        }
        write(content)
    }

    /// Bytes of another protocol.
    func sendRaw(_ bytes: ByteBuffer) { write(bytes) }

    /// The request's body is whole.
    func endRequest() {
        guard !hasWholeRequest else { return }
        hasWholeRequest = true
        if case .length? = request?.body {} else { write(ByteBuffer(string: "0\r\n\r\n")) }
        flush()
    }

    func flush() { context?.flush() }

    private func write(_ bytes: ByteBuffer) {
        guard let context else { return }
        context.write(isEncrypted ? NIOAny(bytes) : NIOAny(IOData.byteBuffer(bytes)), promise: nil)
    }

    /// Nobody wants the answer any more.
    func close() {
        (phase, listener) = (.closed, nil)
        context?.close(promise: nil)
    }

    // MARK: The answer

    /// The listener can take more again.
    func goOn() {
        guard !isReading else { return }
        advance()
        if case .closed = phase { return }
        if listener?.canTakeMore ?? true { read() }
    }

    /// Passes on what is held back of an answer, if anything is.
    func release() {
        guard case .held = phase else { return }
        phase = .held(0)
        advance()
    }

    private func read() {
        guard !isReading, let context else { return }
        isReading = true
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        if input.readableBytes == 0 { input = bytes } else { input.writeBuffer(&bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        advance()
        // Many apps send the head first, and the rest when the system says that the head has come. It would wait with that.
        if answer != nil, listener != nil { Acknowledgement.hurry(context.channel) }
        switch phase {
        case .idle, .head, .held: read()
        case .body, .open: if listener?.canTakeMore ?? false { read() }
        case .closed: break
        }
    }

    private func advance() {
        guard let listener else {
            if input.readableBytes > 0 { close() }
            return
        }
        // What is passed on may make room for more.
        guard !isAdvancing else { return }
        isAdvancing = true
        defer { isAdvancing = false }
        while true {
            // A copy of the reference: the bytes must not change while they are read.
            let bytes = input
            switch phase {
            case .head:
                switch parser.parse(bytes.readableBytesUInt8Span, isHead: request?.isHead ?? false) {
                case .incomplete: return
                case .refused: return fail(.broken)
                case .head(let head, let length):
                    input.moveReaderIndex(forwardBy: length)
                    guard take(head, for: listener) else { return fail(.broken) }
                }
            case .held(let length):
                guard bytes.readableBytes >= length, let answer else { return }
                phase = .body(BodyReader(answer.body))
                listener.appAnswered(answer)
            case .body(var reader):
                let step = reader.read(bytes.readableBytesUInt8Span)
                phase = .body(reader)
                switch step {
                case .incomplete:
                    input = ByteBuffer()
                    return listener.appPauses()
                case .content(let range):
                    input.moveReaderIndex(forwardBy: range.lowerBound)
                    if let content = input.readSlice(length: range.count) { listener.appSent(content) }
                case .ended(let count):
                    input.moveReaderIndex(forwardBy: count)
                    return finish()
                case .refused: return fail(.broken)
                }
            case .open:
                input = ByteBuffer()
                if bytes.readableBytes > 0 { listener.appSent(bytes) }
                return listener.appPauses()
            case .idle, .closed: return
            }
        }
    }

    /// False for what can't be an answer to the request.
    private func take(_ head: AppAnswerHead, for listener: any AppListener) -> Bool {
        // What comes before the answer is between the app and this server.
        guard head.isFinal else { return true }
        guard head.status == 101 else {
            (answer, phase) = (head, .held(0))
            if case .length(let length) = head.body, length <= Self.mostHeld, listener.isRepeatable {
                phase = .held(length)
            }
            return true
        }
        guard request?.upgrade != nil else { return false }
        phase = .open
        listener.appAnswered(head)
        return true
    }

    /// The answer is whole. Without all of the request, or with something left over, nobody knows where the next one would begin.
    private func finish() {
        let (listener, answer) = (listener, answer)
        self.listener = nil
        let time = answer?.keepAliveTime.map { TimeAmount.seconds(Int64(max(1, min($0, 3600)) - 1)) }
        if answer?.keepAlive == true, hasWholeRequest, input.readableBytes == 0, time != .zero {
            (phase, request, self.answer) = (.idle, nil, nil)
            (idleSince, keptFor) = (.now(), time ?? Self.usual)
            input = ByteBuffer()
        } else {
            close()
        }
        listener?.appEnded()
        // Apps say nothing unasked, but for good-bye: that must be heard.
        if isIdle { read() }
    }

    private func fail(_ problem: CopyProblem) {
        let listener = listener
        close()
        listener?.appFailed(problem, wasReused: requests > 1 && answer == nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        switch phase {
        case .body where answer?.body == .untilEnd && !isBroken:
            self.context = nil
            finish()
        // Another protocol ends with its connection.
        case .open:
            phase = .closed
            let listener = listener
            self.listener = nil
            listener?.appEnded()
        case .idle, .closed: phase = .closed
        case .head, .held, .body: fail(.broken)
        }
        context.fireChannelInactive()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { listener?.appHasRoom() }
    }

    /// `channelInactive` follows.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        isBroken = true
        context.close(promise: nil)
    }
}
