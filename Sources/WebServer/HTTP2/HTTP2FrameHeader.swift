internal import NIOCore

/// The nine bytes in front of each frame (RFC 9113 §4.1).
struct HTTP2FrameHeader: Equatable {
    enum FrameType: UInt8 {
        case data, headers, priority, rstStream, settings, pushPromise, ping, goAway, windowUpdate, continuation
    }

    /// What a bit means depends on the frame it stands in.
    enum Flag {
        static let ack: UInt8 = 0x1
        static let endStream: UInt8 = 0x1
        static let endHeaders: UInt8 = 0x4
        static let padded: UInt8 = 0x8
        static let priority: UInt8 = 0x20
    }

    static let size = 9
    /// The longest frame that a side must take, and all that this one offers (§4.2).
    static let maxPayloadLength = 16 << 10

    let length: Int
    /// Nil for one that this server doesn't know.
    let kind: FrameType?
    let flags: UInt8
    let stream: HTTP2StreamID

    /// The next frame's in these bytes, which stay as they are; nil if more are needed.
    init?(_ bytes: ByteBuffer) {
        let start = bytes.readerIndex
        guard let first = bytes.getInteger(at: start, as: UInt32.self),
            let flags = bytes.getInteger(at: start + 4, as: UInt8.self),
            let stream = bytes.getInteger(at: start + 5, as: UInt32.self)
        else { return nil }
        (length, kind, self.flags) = (Int(first >> 8), FrameType(rawValue: UInt8(truncatingIfNeeded: first)), flags)
        self.stream = stream & HTTP2StreamID.max >> 1
    }

    func has(_ flag: UInt8) -> Bool { flags & flag != 0 }
}

/// The number of a stream: one request and its response. 0 means the connection itself.
typealias HTTP2StreamID = UInt32

/// Why a stream or a connection ends (RFC 9113 §7).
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

/// What a client has done wrong, and how much of the connection ends with it (§5.4).
enum HTTP2Error: Error {
    case connection(HTTP2ErrorCode)
    case stream(HTTP2StreamID, HTTP2ErrorCode)
}

extension ByteBuffer {
    /// The beginning of a frame; so many bytes must follow.
    mutating func writeFrameHeader(
        _ kind: HTTP2FrameHeader.FrameType, _ flags: UInt8, _ stream: HTTP2StreamID, _ length: Int
    ) {
        writeMultipleIntegers(UInt32(length) << 8 | UInt32(kind.rawValue), flags, stream)
    }
}
