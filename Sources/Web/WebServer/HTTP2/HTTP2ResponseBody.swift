internal import NIOCore

/// A response body that is being sent on an HTTP/2 stream.
struct HTTP2ResponseBody {
    let stream: HTTP2StreamID
    /// Keeps the body's file open, or its memory alive.
    private let response: Response
    private var remaining: Range<Int>
    private let size: Int
    private var progress = WriteProgress()

    /// Starts at the beginning of the response's body, which must not be empty.
    init(_ response: Response, on stream: HTTP2StreamID) {
        (self.response, self.stream) = (response, stream)
        if case .file(_, let range) = response.body { remaining = range } else { remaining = 0..<response.bodySize }
        size = remaining.count
    }

    /// Whether the body holds a file descriptor.
    var isFile: Bool { if case .file = response.body { true } else { false } }

    var isComplete: Bool { remaining.isEmpty }

    /// The bytes of memory allocated for this response alone.
    var ownedBytes: Int { response.bodyOwner == nil && !isFile ? size : 0 }

    /// Since when the client's flow control has stalled the body; nil if the body is only waiting for its turn.
    var stalledSince: NIODeadline? { progress.stalledSince }

    /// Updates the write progress, and returns whether the body has stalled for longer than `timeout`.
    mutating func checkForStall(at now: NIODeadline, timeout: TimeAmount, isBlocked: Bool) -> Bool {
        progress.checkForStall(
            buffered: isBlocked ? remaining.count : 0, written: UInt64(size), now: now, timeout: timeout)
    }

    /// Reads the next chunk; nil if reading fails.
    mutating func readChunk(atMost limit: Int) -> ByteBuffer? {
        let chunk: ByteBuffer? =
            switch response.body {
            case .none: nil
            case .memory(let body): BodyStreamer.source(body)(remaining, limit)
            case .file(let file, _): file.read(remaining, atMost: limit)
            }
        if let chunk { remaining.removeFirst(chunk.readableBytes) }
        return chunk
    }
}
