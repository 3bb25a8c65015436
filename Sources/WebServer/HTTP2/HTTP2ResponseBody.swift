internal import NIOCore

/// The body of a response that is on its way.
struct HTTP2ResponseBody {
    let stream: HTTP2StreamID
    /// It holds a file open, or memory.
    private let response: Response
    private var remaining: Range<Int>
    private let size: Int
    private var progress = WriteProgress()

    /// The whole body of this response, which must have one.
    init(_ response: Response, on stream: HTTP2StreamID) {
        (self.response, self.stream) = (response, stream)
        if case .file(_, let range) = response.body { remaining = range } else { remaining = 0..<response.bodySize }
        size = remaining.count
    }

    /// Whether it takes a descriptor.
    var isFile: Bool { if case .file = response.body { true } else { false } }

    var isComplete: Bool { remaining.isEmpty }

    /// How many bytes of memory it takes that were made for this response alone.
    var ownedBytes: Int { response.bodyOwner == nil && !isFile ? size : 0 }

    /// Since when the client has wanted next to nothing of it; nil if it waits for its turn.
    var stalledSince: NIODeadline? { progress.stalledSince }

    /// Whether the client has wanted next to nothing for longer than `limit`. `isBlocked`: it wants nothing now.
    mutating func checkStall(at now: NIODeadline, timeout: TimeAmount, isBlocked: Bool) -> Bool {
        progress.checkForStall(
            buffered: isBlocked ? remaining.count : 0, written: UInt64(size), now: now, timeout: timeout)
    }

    /// The next part; nil if it can't be read.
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
