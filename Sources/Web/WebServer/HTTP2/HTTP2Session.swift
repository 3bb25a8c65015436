internal import NIOCore

/// The server-side state machine of an HTTP/2 connection (RFC 9113), without I/O. It turns the client's bytes into
/// events, and collects outbound frames in `output`.
///
/// It replaces swift-nio-http2, with which serving a small file took twice as long as with nginx.
struct HTTP2Session {
    enum Event {
        /// A request's headers have arrived. `endStream` is the END_STREAM flag: no body follows.
        case request(HTTP2StreamID, HPACKFieldList, endStream: Bool)
        /// A part of a request's body. ``HTTP2ReceiveBudget`` decides when the client may send more.
        case content(HTTP2StreamID, ByteBuffer, isLast: Bool)
        /// The stream was reset, by the client or because of a stream error.
        case streamReset(HTTP2StreamID)
        /// A send window has grown by this many bytes.
        case sendWindowIncreased(Int)
        /// The client sent GOAWAY and opens no more streams.
        case goAwayReceived
    }

    struct Limits {
        /// The largest request head, in bytes.
        var maxHeaderListSize = 16 << 10
        var maxConcurrentStreams = 100
    }

    /// A header block that is being assembled from HEADERS and CONTINUATION frames.
    struct HeaderBlock {
        let stream: HTTP2StreamID
        let endStream: Bool
        var bytes: ByteBuffer
        var fragmentCount = 1
    }

    let limits: Limits
    /// The frames waiting to be written to the channel.
    var output = ByteBuffer()
    var streams: [HTTP2Stream] = []
    var closedStreams = HTTP2ClosedStreams()
    /// The highest stream ID that the client has opened.
    var lastStreamID: HTTP2StreamID = 0
    /// The connection's flow control windows, in bytes.
    var connectionWindow = (receive: 65535, send: 65535)
    /// The send window of a new stream: the client's SETTINGS_INITIAL_WINDOW_SIZE.
    var initialSendWindow = 65535
    var pendingHeaderBlock: HeaderBlock?
    var decoder: HPACKDecoder
    var encoderTable = HPACKEncoderTable()
    /// Whether the client has acknowledged this server's SETTINGS.
    var isSettingsAcknowledged = false
    /// Whether a connection error has occurred. No more input is processed after that.
    private(set) var hasFailed = false
    private var prefaceState = PrefaceState.awaitingPreface
    /// The frames that cost work without serving a request, since the last ``resetFloodCounter()``.
    private var overheadFrames = 0

    private enum PrefaceState { case awaitingPreface, awaitingSettings, done }

    private static let preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    /// The flood limit. A browser cancels at most a hundred requests when the user leaves a page.
    private static let maxOverheadFrames = 500

    init(_ limits: Limits) {
        self.limits = limits
        // A slightly oversized head gets an error response. This higher limit only protects memory.
        decoder = HPACKDecoder(maxListSize: 4 * limits.maxHeaderListSize)
        output.writeFrameHeader(.settings, 0, 0, 18)
        output.writeMultipleIntegers(UInt16(3), UInt32(limits.maxConcurrentStreams))
        output.writeMultipleIntegers(UInt16(4), UInt32(HTTP2ReceiveBudget.smallWindow))
        output.writeMultipleIntegers(UInt16(6), UInt32(limits.maxHeaderListSize))
    }

    /// Consumes input up to the next event; nil if more bytes are needed or the connection has failed.
    mutating func nextEvent(_ input: inout ByteBuffer) -> Event? {
        while !hasFailed {
            // Flood protection, for example against rapid resets.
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
                    return .streamReset(stream)
                }
            }
        }
        return nil
    }

    /// Consumes the client's connection preface (§3.4). Returns false if it is still incomplete.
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

    /// Applies a frame, and returns its event; nil if the caller needn't act on it.
    private mutating func receiveFrame(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> Event? {
        // No frame may interrupt a header block (§6.10) or precede the first SETTINGS (§3.4).
        if let pendingHeaderBlock, frame.kind != .continuation || frame.stream != pendingHeaderBlock.stream {
            throw .connection(.protocolError)
        }
        if prefaceState == .awaitingSettings {
            guard frame.kind == .settings, !frame.hasFlag(HTTP2FrameHeader.Flag.ack) else {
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
            return .goAwayReceived
        case .pushPromise: throw .connection(.protocolError)
        case .priority:
            guard frame.stream != 0 else { throw .connection(.protocolError) }
            guard frame.length == 5 else { throw .connection(.frameSizeError) }
            try rejectSelfDependency(of: frame.stream, in: payload)
        case nil: break
        }
        return nil
    }

    /// Rejects a stream that depends on itself (RFC 7540 §5.3.1). Priorities are otherwise ignored.
    func rejectSelfDependency(of stream: HTTP2StreamID, in priority: ByteBuffer) throws(HTTP2Error) {
        let dependency = priority.getInteger(at: priority.readerIndex, as: UInt32.self)
        if dependency.map({ $0 & HTTP2StreamID.max >> 1 }) == stream { throw .connection(.protocolError) }
    }

    /// Counts a frame that costs work without serving a request toward the flood limit.
    mutating func recordOverheadFrame() { overheadFrames += 1 }

    /// Starts a new flood protection interval. Call about once a second.
    mutating func resetFloodCounter() { overheadFrames = 0 }

    /// Sends GOAWAY for a connection error, and stops processing input.
    private mutating func fail(_ code: HTTP2ErrorCode) {
        sendGoAway(after: lastStreamID, code)
        hasFailed = true
    }

    func index(of stream: HTTP2StreamID) -> Int? { streams.firstIndex { $0.id == stream } }
}
