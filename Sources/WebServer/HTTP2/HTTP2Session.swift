internal import NIOCore

/// One HTTP/2 connection as a value (RFC 9113): the client's bytes go in, what they mean comes out, and so do the bytes to answer
/// with.
///
/// Written for this server because of what swift-nio-http2 costs: with it, a small file took twice nginx's time.
struct HTTP2Session {
    enum Event {
        /// `isWhole`: no body follows.
        case request(HTTP2StreamID, [HPACKField], isWhole: Bool)
        /// A part of a request's body. ``HTTP2ReceiveBudget`` decides when the client may send more.
        case content(HTTP2StreamID, ByteBuffer, isLast: Bool)
        /// Nothing more happens here: the client has given it up, or done something wrong.
        case ended(HTTP2StreamID)
        /// The client takes so many more bytes.
        case room(Int)
        /// The client sends no more requests.
        case leaves
    }

    struct Limits {
        /// A request's head in bytes.
        var maxHeaderListSize = 16 << 10
        /// Requests that are under way at once.
        var maxConcurrentStreams = 100
    }

    /// A head whose end has not come.
    struct HeaderBlock {
        let stream: HTTP2StreamID
        let endStream: Bool
        var bytes: ByteBuffer
        var fragmentCount = 1
    }

    let limits: Limits
    /// What is to be sent.
    var output = ByteBuffer()
    var streams: [HTTP2Stream] = []
    var closedStreams = HTTP2ClosedStreams()
    /// The latest that the client has opened.
    var lastStreamID: HTTP2StreamID = 0
    /// How much more all bodies together may have, of requests and of responses.
    var window = (in: 65535, out: 65535)
    /// A new response's window.
    var initialSendWindow = 65535
    var pendingHeaderBlock: HeaderBlock?
    var decoder: HPACKDecoder
    var hasSentHeaders = false
    /// Whether the client has acknowledged this side's settings.
    var isSettingsAcknowledged = false
    /// Whether the client has broken the rules: it gets no answers any more.
    private(set) var hasFailed = false
    private var prefaceState = PrefaceState.awaitingPreface
    /// Frames that cost time and bring nothing, since the last ``resetFloodCounter()``.
    private var overheadFrames = 0

    private enum PrefaceState { case awaitingPreface, awaitingSettings, done }

    private static let preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    /// Browsers give up a hundred requests at most when somebody leaves a page.
    private static let maxOverheadFrames = 500

    init(_ limits: Limits) {
        self.limits = limits
        // Somewhat too large a head gets an answer that says so; the limit is for what would fill the memory.
        decoder = HPACKDecoder(maxListSize: 4 * limits.maxHeaderListSize)
        output.writeFrameHeader(.settings, 0, 0, 18)
        output.writeMultipleIntegers(UInt16(3), UInt32(limits.maxConcurrentStreams))
        output.writeMultipleIntegers(UInt16(4), UInt32(HTTP2ReceiveBudget.smallWindow))
        output.writeMultipleIntegers(UInt16(6), UInt32(limits.maxHeaderListSize))
    }

    /// Reads the next thing that matters; nil if more bytes are needed, or none are wanted.
    mutating func nextEvent(_ input: inout ByteBuffer) -> Event? {
        while !hasFailed {
            // A client that makes work for nothing is told to go.
            guard overheadFrames <= Self.maxOverheadFrames else {
                fail(.enhanceYourCalm)
                break
            }
            do throws(HTTP2Error) {
                guard try consumePreface(&input), let frame = HTTP2FrameHeader(input) else { return nil }
                guard frame.length <= HTTP2FrameHeader.maxPayloadLength else { throw .connection(.frameSizeError) }
                guard input.readableBytes >= HTTP2FrameHeader.size + frame.length else { return nil }
                input.moveReaderIndex(forwardBy: HTTP2FrameHeader.size)
                guard let payload = input.readSlice(length: frame.length) else { return nil }
                if let event = try receiveFrame(frame, payload) { return event }
            } catch {
                switch error {
                case .connection(let code): fail(code)
                case .stream(let stream, let code):
                    reset(stream, code)
                    return .ended(stream)
                }
            }
        }
        return nil
    }

    /// Whether the client has said that it speaks HTTP/2 (§3.4).
    private mutating func consumePreface(_ input: inout ByteBuffer) throws(HTTP2Error) -> Bool {
        guard case .awaitingPreface = prefaceState else { return true }
        let length = min(input.readableBytes, Self.preface.utf8.count)
        guard input.readableBytesView.prefix(length).elementsEqual(Self.preface.utf8.prefix(length)) else {
            throw .connection(.protocolError)
        }
        guard length == Self.preface.utf8.count else { return false }
        input.moveReaderIndex(forwardBy: length)
        prefaceState = .awaitingSettings
        return true
    }

    private mutating func receiveFrame(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> Event? {
        // Nothing may come between the pieces of a head (§6.10), and nothing before the first settings (§3.4).
        if let pendingHeaderBlock, frame.kind != .continuation || frame.stream != pendingHeaderBlock.stream {
            throw .connection(.protocolError)
        }
        if prefaceState == .awaitingSettings {
            guard frame.kind == .settings, !frame.has(HTTP2FrameHeader.Flag.ack) else {
                throw .connection(.protocolError)
            }
            prefaceState = .done
        }
        switch frame.kind {
        case .data: return try receiveData(frame, payload)
        case .headers: return try receiveHeaders(frame, payload)
        case .continuation: return try receiveContinuation(frame, payload)
        case .rstStream: return try receiveReset(frame)
        case .settings: return try receiveSettings(frame, payload)
        case .ping: try receivePing(frame, payload)
        case .windowUpdate: return try receiveWindowUpdate(frame, payload)
        case .goAway:
            guard frame.stream == 0 else { throw .connection(.protocolError) }
            guard frame.length >= 8 else { throw .connection(.frameSizeError) }
            return .leaves
        case .pushPromise: throw .connection(.protocolError)
        case .priority:
            guard frame.stream != 0 else { throw .connection(.protocolError) }
            guard frame.length == 5 else { throw .connection(.frameSizeError) }
            try rejectSelfDependency(of: frame.stream, in: payload)
        case nil: break
        }
        return nil
    }

    /// No stream can wait for itself (RFC 7540 §5.3.1). Nothing else that clients say of priorities matters here.
    func rejectSelfDependency(of stream: HTTP2StreamID, in priority: ByteBuffer) throws(HTTP2Error) {
        let dependency = priority.getInteger(at: priority.readerIndex, as: UInt32.self)
        if dependency.map({ $0 & HTTP2StreamID.max >> 1 }) == stream { throw .connection(.protocolError) }
    }

    /// To be called for what costs this side something, and brings the client nothing.
    mutating func countOverheadFrame() { overheadFrames += 1 }

    /// To be called about once a second.
    mutating func resetFloodCounter() { overheadFrames = 0 }

    private mutating func fail(_ code: HTTP2ErrorCode) {
        sendGoAway(after: lastStreamID, code)
        hasFailed = true
    }

    func index(of stream: HTTP2StreamID) -> Int? { streams.firstIndex { $0.id == stream } }
}
