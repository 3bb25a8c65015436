internal import NIOCore

/// What the server says.
extension HTTP2Session {
    private typealias Flag = HTTP2FrameHead.Flag

    /// The head of a response. Its fields are in two parts, each encoded by ``HTTP2Fields``.
    mutating func send(_ fields: (ByteBuffer, ByteBuffer), on stream: HTTP2StreamID, isWhole: Bool) {
        let ends = isWhole ? Flag.endsStream : 0
        // The first of all says that none will refer to earlier ones (RFC 7541 §4.2).
        let forgets = hasSentHead ? 0 : 1
        hasSentHead = true
        let length = forgets + fields.0.readableBytes + fields.1.readableBytes
        if length <= HTTP2FrameHead.longest {
            output.writeFrameHead(.headers, Flag.endsHead | ends, stream, length)
            if forgets > 0 { output.writeInteger(0x20 as UInt8) }
            output.writeImmutableBuffer(fields.0)
            output.writeImmutableBuffer(fields.1)
        } else {
            var all = ByteBuffer(repeating: 0x20, count: forgets)
            all.writeImmutableBuffer(fields.0)
            all.writeImmutableBuffer(fields.1)
            sendInPieces(&all, on: stream, ends)
        }
        if isWhole { endResponse(on: stream) }
    }

    private mutating func sendInPieces(_ head: inout ByteBuffer, on stream: HTTP2StreamID, _ flags: UInt8) {
        var (kind, flags) = (HTTP2FrameHead.Kind.headers, flags)
        while let piece = head.readSlice(length: min(head.readableBytes, HTTP2FrameHead.longest)),
            piece.readableBytes > 0
        {
            let end = head.readableBytes == 0 ? Flag.endsHead : 0
            output.writeFrameHead(kind, flags | end, stream, piece.readableBytes)
            output.writeImmutableBuffer(piece)
            (kind, flags) = (.continuation, 0)
        }
    }

    /// Whether the client wants nothing of this response for now.
    func isPaused(_ stream: HTTP2StreamID) -> Bool { index(of: stream).map { streams[$0].outWindow <= 0 } ?? false }

    /// Whether the client wants nothing of any response for now.
    var isFull: Bool { window.out <= 0 }

    /// How much of a response's body may be sent now, in one frame.
    func room(on stream: HTTP2StreamID) -> Int {
        guard let index = index(of: stream) else { return 0 }
        return max(0, min(streams[index].outWindow, window.out, HTTP2FrameHead.longest))
    }

    /// A part of a response's body, for which there must be room.
    mutating func send(_ content: ByteBuffer, on stream: HTTP2StreamID, isLast: Bool) {
        guard let index = index(of: stream) else { return }
        streams[index].outWindow -= content.readableBytes
        window.out -= content.readableBytes
        output.writeFrameHead(.data, isLast ? Flag.endsStream : 0, stream, content.readableBytes)
        output.writeImmutableBuffer(content)
        if isLast { endResponse(on: stream) }
    }

    /// The request's body may still be on its way. It gets one large window, which costs no memory, and ``endUnwanted()`` ends it after a while: some
    /// clients lose the answer if they are told to stop right behind it.
    private mutating func endResponse(on stream: HTTP2StreamID) {
        guard let index = index(of: stream) else { return }
        streams[index].hasResponse = true
        guard !streams[index].hasRequest else { return end(at: index) }
        openWindow(at: index, to: HTTP2ReceiveBudget.largeWindow)
    }

    /// Ends the requests that still go on though they were answered before the last call. To be called about once a second.
    mutating func endUnwanted() {
        let unwanted = streams.filter { $0.hasResponse && $0.isUnwanted }.map(\.id)
        for stream in unwanted { reset(stream, .noError) }
        for index in streams.indices where streams[index].hasResponse { streams[index].isUnwanted = true }
    }

    /// Ends a stream before its time.
    mutating func reset(_ stream: HTTP2StreamID, _ code: HTTP2Code) {
        if let index = index(of: stream) { streams.remove(at: index) }
        past.note(stream, wasReset: true)
        if code != .noError, code != .internalError { noteNuisance() }
        output.writeFrameHead(.reset, 0, stream, 4)
        output.writeInteger(code.rawValue)
    }

    mutating func end(at index: Int) { past.note(streams.remove(at: index).id, wasReset: false) }

    /// Tells the client to have later requests answered elsewhere.
    mutating func goAway(after stream: HTTP2StreamID, _ code: HTTP2Code = .noError) {
        output.writeFrameHead(.goAway, 0, 0, 8)
        output.writeMultipleIntegers(stream, code.rawValue)
    }
}
