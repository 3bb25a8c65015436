internal import NIOCore
internal import Publishing
internal import Releases

/// Puts the pieces that somebody asked for into frames, some at a time: what is here first, whatever the order.
struct ChunkReader: Sendable {
    /// About so much is read before it is sent: no more of a large object is ever in memory.
    private static let batchBytes = 256 << 10

    private let store: ObjectStore
    private let chunks: [FetchChunk]
    /// The places of the pieces that are still to be looked at in this round.
    private var remaining: ArraySlice<Int>
    /// Those that are on their way to this node.
    private var expected: [Int] = []
    /// How much of the first piece ahead has been read.
    private var chunkOffset: UInt32 = 0
    /// How many bytes of objects have been read in all.
    private(set) var totalBytes = 0

    init(_ chunks: [FetchChunk], from store: ObjectStore) {
        self.chunks = chunks
        self.store = store
        remaining = Array(chunks.indices)[...]
    }

    /// Whether all that is here has been read, and something is still to come.
    var isWaiting: Bool { remaining.isEmpty && !expected.isEmpty }
    /// Whether all pieces have been answered for.
    var isDone: Bool { remaining.isEmpty && expected.isEmpty }

    /// Looks again at what was not here yet.
    mutating func retryExpected() {
        remaining = expected[...]
        expected = []
    }

    /// Answers that what has not come by now is not here.
    mutating func abandonExpected() -> ByteBuffer {
        var frames = ByteBuffer()
        for index in expected { Self.writeHeader(.absent, index, count: 0, to: &frames) }
        expected = []
        return frames
    }

    /// The next frames. Blocks on the disk. Throws if a piece of which the beginning was sent can't be read to its end.
    mutating func nextBatch() throws -> ByteBuffer {
        var frames = ByteBuffer()
        while let index = remaining.first, frames.readableBytes < Self.batchBytes {
            let chunk = chunks[index]
            let count = min(Int(chunk.count - chunkOffset), Self.batchBytes)
            let start = frames.writerIndex
            if chunkOffset == 0 { Self.writeHeader(.chunk, index, count: Int(chunk.count), to: &frames) }
            let reading = load(chunk, count, into: &frames)
            guard reading == .success || chunkOffset == 0 else { throw StreamError.closed }
            switch reading {
            case .success:
                chunkOffset += UInt32(count)
                totalBytes += count
                if chunkOffset < chunk.count { continue }
            case .pending:
                frames.moveWriterIndex(to: start)
                expected.append(index)
            case .missing:
                frames.moveWriterIndex(to: start)
                Self.writeHeader(.absent, index, count: 0, to: &frames)
            }
            remaining = remaining.dropFirst()
            chunkOffset = 0
        }
        return frames
    }

    /// What this disk can't read, another node may have.
    private func load(_ chunk: FetchChunk, _ count: Int, into frames: inout ByteBuffer) -> ObjectStore.ReadResult {
        var result = ObjectStore.ReadResult.missing
        frames.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { writable in
            let target = UnsafeMutableRawBufferPointer(rebasing: writable[..<count])
            let offset = chunk.offset + UInt64(chunkOffset)
            result = (try? store.read(chunk.object, size: chunk.size, at: offset, into: target)) ?? .missing
            return result == .success ? count : 0
        }
        return result
    }

    private static func writeHeader(_ kind: Frames.ResponseKind, _ index: Int, count: Int, to frames: inout ByteBuffer)
    {
        frames.writeBytes(Frames.header(kind.rawValue, count: 2 + count))
        frames.writeInteger(UInt16(index))
    }
}
