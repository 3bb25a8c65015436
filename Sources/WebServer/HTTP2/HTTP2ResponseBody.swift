internal import NIOCore

/// The body of a response that is on its way.
struct HTTP2Body {
    let stream: HTTP2StreamID
    /// It holds a file open, or memory.
    private let response: Response
    private var rest: Range<Int>
    private let size: Int
    private var progress = WriteProgress()

    /// The whole body of this response, which must have one.
    init(_ response: Response, on stream: HTTP2StreamID) {
        (self.response, self.stream) = (response, stream)
        if case .file(_, let range) = response.body { rest = range } else { rest = 0..<response.bodySize }
        size = rest.count
    }

    /// Whether it takes a descriptor.
    var isFile: Bool { if case .file = response.body { true } else { false } }

    var isSent: Bool { rest.isEmpty }

    /// How many bytes of memory it takes that were made for this response alone.
    var memory: Int { response.owner == nil && !isFile ? size : 0 }

    /// Since when the client has wanted next to nothing of it; nil if it waits for its turn.
    var pausedSince: NIODeadline? { progress.since }

    /// Whether the client has wanted next to nothing for longer than `limit`. `isPaused`: it wants nothing now.
    mutating func isStalled(at now: NIODeadline, limit: TimeAmount, isPaused: Bool) -> Bool {
        progress.isStalled(waiting: isPaused ? rest.count : 0, written: UInt64(size), now: now, limit: limit)
    }

    /// The next part; nil if it can't be read.
    mutating func next(atMost limit: Int) -> ByteBuffer? {
        let piece: ByteBuffer? =
            switch response.body {
            case .none: nil
            case .memory(let body): BodyPump.source(body)(rest, limit)
            case .file(let file, _): file.read(rest, atMost: limit)
            }
        if let piece { rest.removeFirst(piece.readableBytes) }
        return piece
    }
}
