/// Finds the content in the bytes of a request's body, which arrive in any pieces (RFC 9112 §6.2, §7.1), strictly.
///
/// Where the body ends is where the next request would begin. So lines end with CR LF only, and a size has digits only. What
/// chunks and their lines say beside their size is passed over, and so are the fields after the last one; neither may be long.
struct BodyDecoder {
    enum Step: Equatable {
        /// All bytes were looked at, and no more content is in them.
        case incomplete
        /// Content is here. The next call begins after it.
        case content(Range<Int>)
        /// The body has ended so many bytes further.
        case ended(Int)
        case malformed
    }

    private enum State {
        /// So many bytes of content come next; then the body ends, or the chunk does.
        case content(UInt64, isChunk: Bool)
        case size(UInt64, digits: Int)
        /// What a chunk says beside its size.
        case extensions(UInt64)
        /// The LF after a chunk's size.
        case sizeEnd(UInt64)
        /// The CR or the LF after a chunk.
        case chunkEnd(hasCR: Bool)
        /// In the fields after the last chunk: how many bytes this line has so far, and whether its CR was there.
        case trailer(Int, hasCR: Bool)
        case ended
    }

    private var state: State
    /// How many bytes of extensions and trailers have been passed over.
    private var skippedBytes = 0

    /// More of what nobody reads is refused.
    static let maxSkippedBytes = 16 << 10
    private static let maxSizeDigits = 16

    init(_ body: BodyFraming) {
        switch body {
        case .none: state = .ended
        case .length(let length): state = .content(length, isChunk: false)
        case .chunked: state = .size(0, digits: 0)
        case .untilEndOfStream: state = .content(.max, isChunk: false)
        }
    }

    /// The next step in these bytes, of which none has been looked at before.
    mutating func decode(_ bytes: Span<UInt8>) -> Step {
        var index = 0
        while true {
            if case .ended = state { return .ended(index) }
            guard index < bytes.count else { return .incomplete }
            if case .content(let left, let isChunk) = state {
                let count = Int(min(left, UInt64(bytes.count - index)))
                let rest = left - UInt64(count)
                state = rest > 0 ? .content(rest, isChunk: isChunk) : isChunk ? .chunkEnd(hasCR: false) : .ended
                return .content(index..<index + count)
            }
            guard let next = nextState(bytes[index]) else { return .malformed }
            state = next
            index += 1
        }
    }

    /// What a byte leads to that is no content; nil if it can't be there.
    private mutating func nextState(_ byte: UInt8) -> State? {
        let (isCR, isLF) = (byte == UInt8(ascii: "\r"), byte == UInt8(ascii: "\n"))
        switch state {
        case .content, .ended: return nil
        case .size(let size, let digits):
            if let digit = byte.hexadecimalValue, digits < Self.maxSizeDigits {
                return .size(size << 4 | UInt64(digit), digits: digits + 1)
            }
            guard digits > 0 else { return nil }
            if isCR { return .sizeEnd(size) }
            return byte == UInt8(ascii: ";") || byte.isBlank ? .extensions(size) : nil
        case .extensions(let size): return isCR ? .sizeEnd(size) : skip(byte, to: state)
        case .sizeEnd(let size):
            guard isLF else { return nil }
            return size > 0 ? .content(size, isChunk: true) : .trailer(0, hasCR: false)
        case .chunkEnd(hasCR: false): return isCR ? .chunkEnd(hasCR: true) : nil
        case .chunkEnd(hasCR: true): return isLF ? .size(0, digits: 0) : nil
        case .trailer(let count, hasCR: false):
            return isCR ? .trailer(count, hasCR: true) : skip(byte, to: .trailer(count + 1, hasCR: false))
        case .trailer(let count, hasCR: true):
            guard isLF else { return nil }
            return count == 0 ? .ended : .trailer(0, hasCR: false)
        }
    }

    private mutating func skip(_ byte: UInt8, to next: State) -> State? {
        skippedBytes += 1
        return byte.isControl || skippedBytes > Self.maxSkippedBytes ? nil : next
    }
}
