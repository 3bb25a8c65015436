internal import NIOCore

/// Outbound frames.
extension HTTP2Session {
    private typealias Flag = HTTP2FrameHeader.Flag

    /// Sends a response head. Its header block comes in two parts, each encoded by ``HPACKResponseEncoder``.
    mutating func sendHeaders(_ fields: (ByteBuffer, ByteBuffer), on stream: HTTP2StreamID, endStream: Bool) {
        let endStreamFlag = endStream ? Flag.endStream : 0
        if fields.0.readableBytes + fields.1.readableBytes < HTTP2FrameHeader.maxPayloadLength {
            let start = output.writerIndex
            output.writeFrameHeader(.headers, Flag.endHeaders | endStreamFlag, stream, 0)
            encoderTable.startBlock(in: &output)
            encoderTable.write(fields.0, to: &output)
            encoderTable.write(fields.1, to: &output)
            // The low two bytes of the frame's length.
            output.setInteger(UInt16(output.writerIndex - start - HTTP2FrameHeader.size), at: start + 1)
        } else {
            var all = ByteBuffer()
            encoderTable.startBlock(in: &all)
            all.writeImmutableBuffer(fields.0)
            all.writeImmutableBuffer(fields.1)
            sendWithContinuations(&all, on: stream, endStreamFlag)
        }
        if endStream { endResponse(on: stream) }
    }

    /// Splits a header block into a HEADERS frame and CONTINUATION frames.
    private mutating func sendWithContinuations(_ head: inout ByteBuffer, on stream: HTTP2StreamID, _ flags: UInt8) {
        var (kind, flags) = (HTTP2FrameHeader.FrameType.headers, flags)
        while let chunk = head.readSlice(length: min(head.readableBytes, HTTP2FrameHeader.maxPayloadLength)),
            chunk.readableBytes > 0
        {
            let end = head.readableBytes == 0 ? Flag.endHeaders : 0
            output.writeFrameHeader(kind, flags | end, stream, chunk.readableBytes)
            output.writeImmutableBuffer(chunk)
            (kind, flags) = (.continuation, 0)
        }
    }

    /// Whether the stream's send window is exhausted.
    func isBlocked(_ stream: HTTP2StreamID) -> Bool { index(of: stream).map { streams[$0].sendWindow <= 0 } ?? false }

    /// Whether the connection's send window is exhausted.
    var isConnectionBlocked: Bool { connectionWindow.send <= 0 }

    /// The most body bytes that flow control allows in the stream's next DATA frame.
    func sendCapacity(on stream: HTTP2StreamID) -> Int {
        guard let index = index(of: stream) else { return 0 }
        return max(0, min(streams[index].sendWindow, connectionWindow.send, HTTP2FrameHeader.maxPayloadLength))
    }

    /// Sends a DATA frame, which must fit into ``sendCapacity(on:)``.
    mutating func sendData(_ content: ByteBuffer, on stream: HTTP2StreamID, isLast: Bool) {
        guard let index = index(of: stream) else { return }
        streams[index].sendWindow -= content.readableBytes
        connectionWindow.send -= content.readableBytes
        output.writeFrameHeader(.data, isLast ? Flag.endStream : 0, stream, content.readableBytes)
        output.writeImmutableBuffer(content)
        if isLast { endResponse(on: stream) }
    }

    /// Marks the response as complete.
    ///
    /// If the request body is still arriving, it gets one large window, which costs no memory, and
    /// ``resetLingeringStreams()`` ends it later: some clients lose the response if RST_STREAM follows it immediately.
    private mutating func endResponse(on stream: HTTP2StreamID) {
        guard let index = index(of: stream) else { return }
        streams[index].isResponseComplete = true
        guard !streams[index].isRequestComplete else { return closeStream(at: index) }
        openWindow(at: index, to: HTTP2ReceiveBudget.largeWindow)
    }

    /// Resets the streams whose response was complete at the previous call but whose request isn't. Call about once a
    /// second.
    mutating func resetLingeringStreams() {
        let lingering = streams.filter { $0.isResponseComplete && $0.isLingering }.map(\.id)
        for stream in lingering { reset(stream, .noError) }
        for index in streams.indices where streams[index].isResponseComplete { streams[index].isLingering = true }
    }

    /// Sends RST_STREAM and removes the stream.
    mutating func reset(_ stream: HTTP2StreamID, _ code: HTTP2ErrorCode) {
        if let index = index(of: stream) { streams.remove(at: index) }
        closedStreams.record(stream, wasReset: true)
        if code != .noError, code != .internalError { recordOverheadFrame() }
        output.writeFrameHeader(.rstStream, 0, stream, 4)
        output.writeInteger(code.rawValue)
    }

    mutating func closeStream(at index: Int) { closedStreams.record(streams.remove(at: index).id, wasReset: false) }

    /// Sends GOAWAY: streams after `stream` won't be processed on this connection.
    mutating func sendGoAway(after stream: HTTP2StreamID, _ code: HTTP2ErrorCode = .noError) {
        output.writeFrameHeader(.goAway, 0, 0, 8)
        output.writeMultipleIntegers(stream, code.rawValue)
    }
}
