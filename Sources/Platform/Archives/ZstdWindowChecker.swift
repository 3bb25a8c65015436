/// Checks the window size of every frame in a zstd stream (RFC 8878 §3.1), without decompressing it.
///
/// The window is the number of decompressed bytes that a decoder keeps in memory. libarchive has no option to limit it.
struct ZstdWindowChecker {
    private enum State {
        case frameHeader
        case blockHeader(hasChecksum: Bool)
        /// The input is not zstd from here on, so no further frame is decoded.
        case otherData
        case limitExceeded
    }

    private var state = State.frameHeader
    /// The bytes of the current header that have arrived so far.
    private var header: [UInt8] = []
    /// The number of bytes before the next header.
    private var bytesToSkip: UInt64 = 0

    /// The maximum window size in bytes. Several archives may be imported at once.
    private static let maxWindowBytes: UInt64 = 64 << 20

    /// Scans the next chunk of the stream. Returns false once a frame exceeds the limit.
    mutating func scan(_ chunk: UnsafeRawBufferPointer) -> Bool {
        var offset = 0
        while true {
            let skipped = min(bytesToSkip, UInt64(chunk.count - offset))
            bytesToSkip -= skipped
            offset += Int(skipped)
            switch state {
            case .otherData: return true
            case .limitExceeded: return false
            case .frameHeader:
                guard offset < chunk.count else { return true }
                header.append(chunk[offset])
                parseFrameHeader()
            case .blockHeader(let hasChecksum):
                guard offset < chunk.count else { return true }
                header.append(chunk[offset])
                parseBlockHeader(hasChecksum: hasChecksum)
            }
            offset += 1
        }
    }

    /// Dispatches on the magic number. Like the other parse methods, it does nothing until the header is complete.
    private mutating func parseFrameHeader() {
        guard header.count >= 6 else { return }
        switch integer(at: 0..<4) {
        case 0xFD2F_B528: parseDataFrameHeader()
        // A skippable frame: the magic number is followed by the length.
        case 0x184D_2A50...0x184D_2A5F: if header.count == 8 { advance(to: .frameHeader, skipping: integer(at: 4..<8)) }
        // Formats from before zstd 0.8, which libzstd may decode too. Their windows are not checked.
        case 0xFD2F_B51E...0xFD2F_B527: state = .limitExceeded
        default: state = .otherData
        }
    }

    private mutating func parseDataFrameHeader() {
        let flags = header[4]
        let isSingleSegment = flags & 0x20 != 0
        let sizeStart = (isSingleSegment ? 5 : 6) + [0, 1, 2, 4][Int(flags & 3)]
        let sizeLength = [isSingleSegment ? 1 : 0, 2, 4, 8][Int(flags >> 6)]
        guard header.count == sizeStart + sizeLength else { return }
        let base: UInt64 = 1 << (10 + UInt64(header[5] >> 3))
        // In a single-segment frame, the window is the whole content size.
        let window = isSingleSegment ? integer(at: sizeStart..<header.count) : base + base / 8 * UInt64(header[5] & 7)
        advance(to: window <= Self.maxWindowBytes ? .blockHeader(hasChecksum: flags & 4 != 0) : .limitExceeded)
    }

    private mutating func parseBlockHeader(hasChecksum: Bool) {
        guard header.count == 3 else { return }
        let fields = integer(at: 0..<3)
        let isLast = fields & 1 != 0
        let isRunLength = (fields >> 1) & 3 == 1
        let length = isRunLength ? 1 : fields >> 3
        advance(to: isLast ? .frameHeader : state, skipping: isLast && hasChecksum ? length + 4 : length)
    }

    private mutating func advance(to next: State, skipping count: UInt64 = 0) {
        (state, bytesToSkip) = (next, count)
        header.removeAll(keepingCapacity: true)
    }

    /// Reads a little-endian integer from the header.
    private func integer(at range: Range<Int>) -> UInt64 { header[range].reversed().reduce(0) { $0 << 8 | UInt64($1) } }
}
