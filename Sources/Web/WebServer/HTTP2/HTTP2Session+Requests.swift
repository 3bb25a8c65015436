internal import NIOCore

/// Inbound HEADERS, CONTINUATION and DATA frames.
extension HTTP2Session {
    private typealias Flag = HTTP2FrameHeader.Flag

    /// The most frames that one header block may span. No legitimate request needs more.
    private static let maxHeaderFragments = 64

    // MARK: - Headers

    mutating func receiveHeaders(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> Event? {
        guard frame.stream % 2 == 1 else { throw .connection(.protocolError) }
        var bytes = try unpaddedPayload(of: frame, payload)
        if frame.hasFlag(Flag.priority) {
            guard bytes.readableBytes >= 5 else { throw .connection(.frameSizeError) }
            try rejectSelfDependency(of: frame.stream, in: bytes)
            bytes.moveReaderIndex(forwardBy: 5)
        }
        let block = HeaderBlock(stream: frame.stream, endStream: frame.hasFlag(Flag.endStream), bytes: bytes)
        if frame.hasFlag(Flag.endHeaders) { return try decodeHeaderBlock(block) }
        pendingHeaderBlock = block
        return nil
    }

    mutating func receiveContinuation(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> Event? {
        guard var block = pendingHeaderBlock else { throw .connection(.protocolError) }
        pendingHeaderBlock = nil
        block.bytes.writeImmutableBuffer(payload)
        block.fragmentCount += 1
        guard block.fragmentCount <= Self.maxHeaderFragments, block.bytes.readableBytes <= 4 * limits.maxHeaderListSize
        else {
            throw .connection(.enhanceYourCalm)
        }
        if frame.hasFlag(Flag.endHeaders) { return try decodeHeaderBlock(block) }
        pendingHeaderBlock = block
        return nil
    }

    /// Decodes a complete header block. Even ignored blocks must be decoded, to keep the HPACK table in sync.
    private mutating func decodeHeaderBlock(_ block: HeaderBlock) throws(HTTP2Error) -> Event? {
        let headers = try decoder.decode(block.bytes)
        if let index = index(of: block.stream) {
            return try receiveTrailers(headers, isLast: block.endStream, at: index)
        }
        guard block.stream > lastStreamID else {
            if closedStreams.wasReset(block.stream) { return nil }
            throw .connection(closedStreams.contains(block.stream) ? .streamClosed : .protocolError)
        }
        lastStreamID = block.stream
        guard streams.count < limits.maxConcurrentStreams else { throw .stream(block.stream, .refusedStream) }
        var stream = HTTP2Stream(
            id: block.stream, receiveWindow: HTTP2ReceiveBudget.smallWindow, sendWindow: initialSendWindow)
        stream.isRequestComplete = block.endStream
        streams.append(stream)
        return .request(block.stream, headers, endStream: block.endStream)
    }

    /// Validates and discards trailers, which end the request (§8.1).
    private mutating func receiveTrailers(
        _ headers: HPACKFieldList, isLast: Bool, at index: Int
    ) throws(HTTP2Error) -> Event? {
        let stream = streams[index]
        guard !stream.isRequestComplete else { throw .stream(stream.id, .streamClosed) }
        let isValid = headers.fields.allSatisfy { HTTP2RequestTranslator.isValid($0, in: headers.bytes.span) }
        guard isLast, isValid, !stream.violatesContentLength(stream.receivedBytes, isComplete: true) else {
            throw .stream(stream.id, .protocolError)
        }
        endRequest(at: index)
        return .content(stream.id, ByteBuffer(), isLast: true)
    }

    // MARK: - Bodies

    mutating func receiveData(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> Event? {
        guard frame.stream % 2 == 1, frame.stream <= lastStreamID else { throw .connection(.protocolError) }
        connectionWindow.receive -= frame.length
        guard connectionWindow.receive >= 0 else { throw .connection(.flowControlError) }
        let content = try unpaddedPayload(of: frame, payload)
        guard let index = index(of: frame.stream) else {
            if closedStreams.wasReset(frame.stream) { return nil }
            throw .stream(frame.stream, .streamClosed)
        }
        guard !streams[index].isRequestComplete else { throw .stream(frame.stream, .streamClosed) }
        streams[index].receiveWindow -= frame.length
        // Until it has our settings, a client uses the protocol's larger default window (§6.9.3).
        let slack = isSettingsAcknowledged ? 0 : HTTP2ReceiveBudget.initialWindow - HTTP2ReceiveBudget.smallWindow
        guard streams[index].receiveWindow >= -slack else { throw .stream(frame.stream, .flowControlError) }
        streams[index].receivedBytes += UInt64(content.readableBytes)
        let (stream, isLast) = (streams[index], frame.hasFlag(Flag.endStream))
        guard !stream.violatesContentLength(stream.receivedBytes, isComplete: isLast) else {
            throw .stream(frame.stream, .protocolError)
        }
        if isLast {
            endRequest(at: index)
        } else if content.readableBytes == 0 {
            recordOverheadFrame()
        }
        return .content(frame.stream, content, isLast: isLast)
    }

    /// A frame's payload without its padding (§6.1).
    private func unpaddedPayload(of frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> ByteBuffer {
        guard frame.hasFlag(Flag.padded) else { return payload }
        var payload = payload
        guard let padding = payload.readInteger(as: UInt8.self), Int(padding) <= payload.readableBytes else {
            throw .connection(.protocolError)
        }
        return payload.getSlice(at: payload.readerIndex, length: payload.readableBytes - Int(padding)) ?? ByteBuffer()
    }

    /// Records the request's `Content-Length`, against which DATA frames are validated.
    mutating func setContentLength(_ length: UInt64, on stream: HTTP2StreamID) {
        if let index = index(of: stream) { streams[index].contentLength = length }
    }

    /// The request body bytes that the windows of all open streams allow the client to send now.
    var receivableBytes: Int { streams.reduce(0) { $0 + $1.receivableBytes } }

    /// Reopens a stream's receive window to `size` once half of it is used up.
    mutating func openWindow(at index: Int, to size: Int) {
        let stream = streams[index]
        guard size > 0, stream.receiveWindow <= size / 2, stream.receiveWindow <= stream.remainingBytes else { return }
        output.writeFrameHeader(.windowUpdate, 0, stream.id, 4)
        output.writeInteger(UInt32(size - stream.receiveWindow))
        streams[index].receiveWindow = size
    }

    /// Reopens the connection's receive window to `size`. Small increments are deferred while the window is large
    /// enough.
    mutating func openWindow(to size: Int) {
        let increment = size - connectionWindow.receive
        guard
            increment >= HTTP2FrameHeader.maxPayloadLength
                || increment > 0 && connectionWindow.receive < max(receivableBytes, HTTP2FrameHeader.maxPayloadLength)
        else { return }
        output.writeFrameHeader(.windowUpdate, 0, 0, 4)
        output.writeInteger(UInt32(increment))
        connectionWindow.receive = size
    }

    private mutating func endRequest(at index: Int) {
        streams[index].isRequestComplete = true
        if streams[index].isResponseComplete { closeStream(at: index) }
    }
}
