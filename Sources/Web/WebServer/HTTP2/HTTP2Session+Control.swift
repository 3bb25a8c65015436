internal import NIOCore

/// Inbound control frames: SETTINGS, WINDOW_UPDATE, PING and RST_STREAM.
extension HTTP2Session {
    private static let maxWindowSize = Int(Int32.max)

    mutating func receiveSettings(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> Event? {
        guard frame.stream == 0 else { throw .connection(.protocolError) }
        let isAck = frame.hasFlag(HTTP2FrameHeader.Flag.ack)
        guard frame.length % 6 == 0, !isAck || frame.length == 0 else { throw .connection(.frameSizeError) }
        if isAck {
            isSettingsAcknowledged = true
            return nil
        }
        recordOverheadFrame()
        let previousWindow = initialSendWindow
        var payload = payload
        while let (identifier, value) = payload.readMultipleIntegers(as: (UInt16, UInt32).self) {
            switch identifier {
            case 1: encoderTable.setLimit(Int(value))
            case 2 where value > 1: throw .connection(.protocolError)
            case 4: try setInitialSendWindow(to: Int(value))
            case 5 where value < 1 << 14 || value >= 1 << 24: throw .connection(.protocolError)
            // The other settings don't affect what this server sends.
            default: break
            }
        }
        output.writeFrameHeader(.settings, HTTP2FrameHeader.Flag.ack, 0, 0)
        return initialSendWindow > previousWindow ? .sendWindowIncreased(initialSendWindow - previousWindow) : nil
    }

    /// Applies SETTINGS_INITIAL_WINDOW_SIZE, which also adjusts the open streams (§6.9.2).
    private mutating func setInitialSendWindow(to size: Int) throws(HTTP2Error) {
        guard size <= Self.maxWindowSize else { throw .connection(.flowControlError) }
        for index in streams.indices {
            streams[index].sendWindow += size - initialSendWindow
            guard streams[index].sendWindow <= Self.maxWindowSize else { throw .connection(.flowControlError) }
        }
        initialSendWindow = size
    }

    mutating func receiveWindowUpdate(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) -> Event? {
        guard frame.length == 4, let number = payload.getInteger(at: payload.readerIndex, as: UInt32.self) else {
            throw .connection(.frameSizeError)
        }
        let increment = Int(number & HTTP2StreamID.max >> 1)
        guard frame.stream <= lastStreamID, frame.stream == 0 ? increment > 0 : frame.stream % 2 == 1 else {
            throw .connection(.protocolError)
        }
        if frame.stream == 0 {
            connectionWindow.send += increment
            guard connectionWindow.send <= Self.maxWindowSize else { throw .connection(.flowControlError) }
            return .sendWindowIncreased(increment)
        }
        // Window updates may still arrive after a stream has closed.
        guard let index = index(of: frame.stream) else { return nil }
        guard increment > 0 else { throw .stream(frame.stream, .protocolError) }
        streams[index].sendWindow += increment
        guard streams[index].sendWindow <= Self.maxWindowSize else { throw .stream(frame.stream, .flowControlError) }
        return .sendWindowIncreased(increment)
    }

    mutating func receivePing(_ frame: HTTP2FrameHeader, _ payload: ByteBuffer) throws(HTTP2Error) {
        guard frame.stream == 0 else { throw .connection(.protocolError) }
        guard frame.length == 8 else { throw .connection(.frameSizeError) }
        guard !frame.hasFlag(HTTP2FrameHeader.Flag.ack) else { return }
        recordOverheadFrame()
        output.writeFrameHeader(.ping, HTTP2FrameHeader.Flag.ack, 0, 8)
        output.writeImmutableBuffer(payload)
    }

    mutating func receiveReset(_ frame: HTTP2FrameHeader) throws(HTTP2Error) -> Event? {
        guard frame.length == 4 else { throw .connection(.frameSizeError) }
        guard frame.stream % 2 == 1, frame.stream <= lastStreamID else { throw .connection(.protocolError) }
        recordOverheadFrame()
        guard let index = index(of: frame.stream) else { return nil }
        closeStream(at: index)
        return .streamReset(frame.stream)
    }
}
