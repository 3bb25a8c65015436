/// A strict, incremental decoder for fixed-length and chunked message bodies (RFC 9112 §6.2, §7.1).
///
/// The end of the body is the start of the next request, so lines must end with CR LF and chunk sizes may contain only
/// digits. Chunk extensions and trailers are skipped, up to a size limit.
package struct BodyDecoder {
    package enum Step: Equatable {
        /// All input was consumed without finding more content.
        case incomplete
        /// The range holds content. The next call must start after it.
        case content(Range<Int>)
        /// The body ends after this many bytes of the input.
        case ended(Int)
        case malformed
    }

    private enum State {
        /// This many content bytes remain in the body or the current chunk.
        case content(UInt64, isChunk: Bool)
        /// Inside a chunk's hexadecimal size: the value and the number of digits so far.
        case size(UInt64, digits: Int)
        /// Inside the chunk extensions.
        case extensions(UInt64)
        /// The LF after a chunk's size.
        case sizeEnd(UInt64)
        /// The CR or the LF after a chunk.
        case chunkEnd(hasCR: Bool)
        /// Inside the trailers: the length of the current line so far, and whether its CR was seen.
        case trailer(Int, hasCR: Bool)
        case ended
    }

    private var state: State
    /// The number of extension and trailer bytes skipped so far.
    private var skippedBytes = 0

    /// The limit on extension and trailer bytes; more makes the body malformed.
    static let maxSkippedBytes = 16 << 10
    private static let maxSizeDigits = 16

    package init(_ body: BodyFraming) {
        switch body {
        case .none: state = .ended
        case .length(let length): state = .content(length, isChunk: false)
        case .chunked: state = .size(0, digits: 0)
        case .untilEndOfStream: state = .content(.max, isChunk: false)
        }
    }

    /// Decodes the next step from `bytes`, which must start at the first unconsumed byte.
    package mutating func decode(_ bytes: Span<UInt8>) -> Step {
        var index = 0
        while true {
            if case .ended = state { return .ended(index) }
            guard index < bytes.count else { return .incomplete }
            if case .content(let remaining, let isChunk) = state {
                let count = Int(min(remaining, UInt64(bytes.count - index)))
                let rest = remaining - UInt64(count)
                state = rest > 0 ? .content(rest, isChunk: isChunk) : isChunk ? .chunkEnd(hasCR: false) : .ended
                return .content(index..<index + count)
            }
            guard let next = nextState(bytes[index]) else { return .malformed }
            state = next
            index += 1
        }
    }

    /// The state after a framing byte; nil if the byte is invalid here.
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

    /// Skips an extension or trailer byte and returns `next`; nil if the byte is invalid or over the limit.
    private mutating func skip(_ byte: UInt8, to next: State) -> State? {
        skippedBytes += 1
        return byte.isControl || skippedBytes > Self.maxSkippedBytes ? nil : next
    }
}
