internal import NIOCore

/// What clients ask for.
extension HTTP2Session {
    private typealias Flag = HTTP2FrameHead.Flag

    /// More pieces than a head of any use has.
    private static let mostPieces = 64

    // MARK: - Heads

    mutating func takeHead(_ frame: HTTP2FrameHead, _ payload: ByteBuffer) throws(HTTP2Fault) -> Event? {
        guard frame.stream % 2 == 1 else { throw .connection(.protocolError) }
        var bytes = try content(of: frame, payload)
        if frame.has(Flag.hasPriority) {
            guard bytes.readableBytes >= 5 else { throw .connection(.frameSizeError) }
            try refuseDependence(of: frame.stream, in: bytes)
            bytes.moveReaderIndex(forwardBy: 5)
        }
        let head = Pieces(stream: frame.stream, isWhole: frame.has(Flag.endsStream), bytes: bytes)
        if frame.has(Flag.endsHead) { return try read(head) }
        pieces = head
        return nil
    }

    mutating func takePiece(_ frame: HTTP2FrameHead, _ payload: ByteBuffer) throws(HTTP2Fault) -> Event? {
        guard var head = pieces else { throw .connection(.protocolError) }
        pieces = nil
        head.bytes.writeImmutableBuffer(payload)
        head.count += 1
        guard head.count <= Self.mostPieces, head.bytes.readableBytes <= 4 * limits.head else {
            throw .connection(.enhanceYourCalm)
        }
        if frame.has(Flag.endsHead) { return try read(head) }
        pieces = head
        return nil
    }

    /// All are read, wanted or not: later ones refer to their fields.
    private mutating func read(_ head: Pieces) throws(HTTP2Fault) -> Event? {
        let headers = try decoder.decode(head.bytes)
        if let index = index(of: head.stream) { return try takeTrailer(headers, isLast: head.isWhole, at: index) }
        guard head.stream > last else {
            if past.wasReset(head.stream) { return nil }
            throw .connection(past.contains(head.stream) ? .streamClosed : .protocolError)
        }
        last = head.stream
        guard streams.count < limits.streams else { throw .stream(head.stream, .refusedStream) }
        var stream = HTTP2Stream(id: head.stream, inWindow: HTTP2ReceiveBudget.smallWindow, outWindow: firstWindow)
        stream.hasRequest = head.isWhole
        streams.append(stream)
        return .request(head.stream, headers, isWhole: head.isWhole)
    }

    /// Fields after the body say nothing that is of use here, but they end the request (§8.1).
    private mutating func takeTrailer(
        _ headers: [HPACKField], isLast: Bool, at index: Int
    ) throws(HTTP2Fault) -> Event? {
        let stream = streams[index]
        guard !stream.hasRequest else { throw .stream(stream.id, .streamClosed) }
        let isValid = headers.allSatisfy(HTTP2RequestText.isField)
        guard isLast, isValid, !stream.isWrong(stream.received, isAll: true) else {
            throw .stream(stream.id, .protocolError)
        }
        endRequest(at: index)
        return .content(stream.id, ByteBuffer(), isLast: true)
    }

    // MARK: - Bodies

    mutating func takeData(_ frame: HTTP2FrameHead, _ payload: ByteBuffer) throws(HTTP2Fault) -> Event? {
        guard frame.stream % 2 == 1, frame.stream <= last else { throw .connection(.protocolError) }
        window.in -= frame.length
        guard window.in >= 0 else { throw .connection(.flowControlError) }
        let content = try content(of: frame, payload)
        guard let index = index(of: frame.stream) else {
            if past.wasReset(frame.stream) { return nil }
            throw .stream(frame.stream, .streamClosed)
        }
        guard !streams[index].hasRequest else { throw .stream(frame.stream, .streamClosed) }
        streams[index].inWindow -= frame.length
        // Until it has our settings, a client goes by the protocol's larger window (§6.9.3).
        let slack = knowsSettings ? 0 : HTTP2ReceiveBudget.initialWindow - HTTP2ReceiveBudget.smallWindow
        guard streams[index].inWindow >= -slack else { throw .stream(frame.stream, .flowControlError) }
        streams[index].received += UInt64(content.readableBytes)
        let (stream, isLast) = (streams[index], frame.has(Flag.endsStream))
        guard !stream.isWrong(stream.received, isAll: isLast) else { throw .stream(frame.stream, .protocolError) }
        if isLast {
            endRequest(at: index)
        } else if content.readableBytes == 0 {
            noteNuisance()
        }
        return .content(frame.stream, content, isLast: isLast)
    }

    /// A frame's content without its padding (§6.1).
    private func content(of frame: HTTP2FrameHead, _ payload: ByteBuffer) throws(HTTP2Fault) -> ByteBuffer {
        guard frame.has(Flag.isPadded) else { return payload }
        var payload = payload
        guard let padding = payload.readInteger(as: UInt8.self), Int(padding) <= payload.readableBytes else {
            throw .connection(.protocolError)
        }
        return payload.getSlice(at: payload.readerIndex, length: payload.readableBytes - Int(padding)) ?? ByteBuffer()
    }

    /// The client has said how long the body is.
    mutating func promise(_ length: UInt64, on stream: HTTP2StreamID) {
        if let index = index(of: stream) { streams[index].promised = length }
    }

    /// How much of their bodies the open requests may send now, as far as their own windows go.
    var expectedBytes: Int { streams.reduce(0) { $0 + $1.expectedBytes } }

    /// Opens a stream's receive window to this size, once half of it is used up.
    mutating func openWindow(at index: Int, to size: Int) {
        let stream = streams[index]
        guard size > 0, stream.inWindow <= size / 2, stream.inWindow <= stream.remainingBytes else { return }
        output.writeFrameHead(.window, 0, stream.id, 4)
        output.writeInteger(UInt32(size - stream.inWindow))
        streams[index].inWindow = size
    }

    /// Opens the connection's receive window to this size. Small steps wait while the client has enough room.
    mutating func openWindow(to size: Int) {
        let step = size - window.in
        guard step >= HTTP2FrameHead.longest || step > 0 && window.in < max(expectedBytes, HTTP2FrameHead.longest)
        else { return }
        output.writeFrameHead(.window, 0, 0, 4)
        output.writeInteger(UInt32(step))
        window.in = size
    }

    private mutating func endRequest(at index: Int) {
        streams[index].hasRequest = true
        if streams[index].hasResponse { end(at: index) }
    }
}
