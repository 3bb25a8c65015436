internal import NIOCore

/// What clients say of the connection itself.
extension HTTP2Session {
    private static let largestWindow = Int(Int32.max)

    mutating func takeSettings(_ frame: HTTP2FrameHead, _ payload: ByteBuffer) throws(HTTP2Fault) -> Event? {
        guard frame.stream == 0 else { throw .connection(.protocolError) }
        let acknowledges = frame.has(HTTP2FrameHead.Flag.acknowledges)
        guard frame.length % 6 == 0, !acknowledges || frame.length == 0 else { throw .connection(.frameSizeError) }
        if acknowledges {
            knowsSettings = true
            return nil
        }
        noteNuisance()
        let before = firstWindow
        var payload = payload
        while let (name, value) = payload.readMultipleIntegers(as: (UInt16, UInt32).self) {
            switch name {
            case 2 where value > 1: throw .connection(.protocolError)
            case 4: try changeWindows(to: Int(value))
            case 5 where value < 1 << 14 || value >= 1 << 24: throw .connection(.protocolError)
            // Nothing is sent here that depends on the others.
            default: break
            }
        }
        output.writeFrameHead(.settings, HTTP2FrameHead.Flag.acknowledges, 0, 0)
        return firstWindow > before ? .room(firstWindow - before) : nil
    }

    /// It holds for responses that are under way, too (§6.9.2).
    private mutating func changeWindows(to size: Int) throws(HTTP2Fault) {
        guard size <= Self.largestWindow else { throw .connection(.flowControlError) }
        for index in streams.indices {
            streams[index].outWindow += size - firstWindow
            guard streams[index].outWindow <= Self.largestWindow else { throw .connection(.flowControlError) }
        }
        firstWindow = size
    }

    mutating func takeWindow(_ frame: HTTP2FrameHead, _ payload: ByteBuffer) throws(HTTP2Fault) -> Event? {
        guard frame.length == 4, let number = payload.getInteger(at: payload.readerIndex, as: UInt32.self) else {
            throw .connection(.frameSizeError)
        }
        let count = Int(number & HTTP2StreamID.max >> 1)
        guard frame.stream <= last, frame.stream == 0 ? count > 0 : frame.stream % 2 == 1 else {
            throw .connection(.protocolError)
        }
        if frame.stream == 0 {
            window.out += count
            guard window.out <= Self.largestWindow else { throw .connection(.flowControlError) }
            return .room(count)
        }
        // Clients go on for a while after the last byte.
        guard let index = index(of: frame.stream) else { return nil }
        guard count > 0 else { throw .stream(frame.stream, .protocolError) }
        streams[index].outWindow += count
        guard streams[index].outWindow <= Self.largestWindow else { throw .stream(frame.stream, .flowControlError) }
        return .room(count)
    }

    mutating func takePing(_ frame: HTTP2FrameHead, _ payload: ByteBuffer) throws(HTTP2Fault) {
        guard frame.stream == 0 else { throw .connection(.protocolError) }
        guard frame.length == 8 else { throw .connection(.frameSizeError) }
        guard !frame.has(HTTP2FrameHead.Flag.acknowledges) else { return }
        noteNuisance()
        output.writeFrameHead(.ping, HTTP2FrameHead.Flag.acknowledges, 0, 8)
        output.writeImmutableBuffer(payload)
    }

    mutating func takeReset(_ frame: HTTP2FrameHead) throws(HTTP2Fault) -> Event? {
        guard frame.length == 4 else { throw .connection(.frameSizeError) }
        guard frame.stream % 2 == 1, frame.stream <= last else { throw .connection(.protocolError) }
        noteNuisance()
        guard let index = index(of: frame.stream) else { return nil }
        end(at: index)
        return .ended(frame.stream)
    }
}
