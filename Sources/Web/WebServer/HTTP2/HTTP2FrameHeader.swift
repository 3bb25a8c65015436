internal import NIOCore

/// The nine-byte header of a frame (RFC 9113 §4.1).
struct HTTP2FrameHeader: Equatable {
    enum FrameType: UInt8 {
        case data, headers, priority, rstStream, settings, pushPromise, ping, goAway, windowUpdate, continuation
    }

    /// The frame flags. The meaning of a bit depends on the frame type.
    enum Flag {
        static let ack: UInt8 = 0x1
        static let endStream: UInt8 = 0x1
        static let endHeaders: UInt8 = 0x4
        static let padded: UInt8 = 0x8
        static let priority: UInt8 = 0x20
    }

    static let size = 9
    /// The default of SETTINGS_MAX_FRAME_SIZE, which this server never exceeds or raises (§4.2).
    static let maxPayloadLength = 16 << 10

    let length: Int
    /// The frame type; nil if it is unknown.
    let kind: FrameType?
    let flags: UInt8
    let stream: HTTP2StreamID

    /// Peeks at the next frame header without consuming it; nil if more bytes are needed.
    init?(_ bytes: ByteBuffer) {
        let start = bytes.readerIndex
        guard let first = bytes.getInteger(at: start, as: UInt32.self),
            let flags = bytes.getInteger(at: start + 4, as: UInt8.self),
            let stream = bytes.getInteger(at: start + 5, as: UInt32.self)
        else { return nil }
        (length, kind, self.flags) = (Int(first >> 8), FrameType(rawValue: UInt8(truncatingIfNeeded: first)), flags)
        self.stream = stream & HTTP2StreamID.max >> 1
    }

    func hasFlag(_ flag: UInt8) -> Bool { flags & flag != 0 }
}

/// A stream identifier. 0 means the connection itself.
typealias HTTP2StreamID = UInt32

/// The error code of a RST_STREAM or GOAWAY frame (RFC 9113 §7).
enum HTTP2ErrorCode: UInt32 {
    case noError = 0
    case protocolError = 1
    case internalError = 2
    case flowControlError = 3
    case streamClosed = 5
    case frameSizeError = 6
    case refusedStream = 7
    case cancel = 8
    case compressionError = 9
    case enhanceYourCalm = 11
}

/// A protocol violation by the client: a connection error or a stream error (§5.4).
enum HTTP2Error: Error {
    case connection(HTTP2ErrorCode)
    case stream(HTTP2StreamID, HTTP2ErrorCode)
}

extension ByteBuffer {
    /// Writes a frame header. A payload of `length` bytes must follow.
    mutating func writeFrameHeader(
        _ kind: HTTP2FrameHeader.FrameType, _ flags: UInt8, _ stream: HTTP2StreamID, _ length: Int
    ) {
        writeMultipleIntegers(UInt32(length) << 8 | UInt32(kind.rawValue), flags, stream)
    }
}
