internal import NIOCore
internal import Publishing
internal import Releases

/// Reads requested chunks from the store into batches of response frames. Available chunks go first, in any order.
struct ChunkReader: Sendable {
    /// The approximate size of a batch, which bounds how much of a large object is in memory.
    private static let batchBytes = 256 << 10

    private let store: ObjectStore
    private let chunks: [FetchChunk]
    /// The indices of the chunks still to be tried in this pass.
    private var remaining: ArraySlice<Int>
    /// The indices of the chunks that this node is still fetching itself.
    private var pending: [Int] = []
    /// Whether this pass is over chunks that were pending before.
    private var isRetry = false
    /// How many bytes of the first remaining chunk have been read.
    private var chunkOffset: UInt32 = 0
    /// The total number of object bytes read.
    private(set) var totalBytes = 0

    init(_ chunks: [FetchChunk], from store: ObjectStore) {
        self.chunks = chunks
        self.store = store
        remaining = Array(chunks.indices)[...]
    }

    /// Whether all available chunks have been read and others are still pending.
    var isWaiting: Bool { remaining.isEmpty && !pending.isEmpty }
    /// Whether every chunk has a response.
    var isDone: Bool { remaining.isEmpty && pending.isEmpty }

    /// Starts another pass over the chunks that had not arrived yet.
    mutating func retryPending() {
        (remaining, isRetry) = (pending[...], true)
        pending = []
    }

    /// Returns `absent` frames for the chunks that have still not arrived.
    mutating func abandonPending() -> ByteBuffer {
        var frames = ByteBuffer()
        for index in pending { Self.writeHeader(.absent, index, count: 0, to: &frames) }
        pending = []
        return frames
    }

    /// Returns the next batch of frames. Blocks on the disk, and throws if a partly sent chunk can't be read to its
    /// end.
    mutating func nextBatch() throws -> ByteBuffer {
        var frames = ByteBuffer()
        while let index = remaining.first, frames.readableBytes < Self.batchBytes {
            let chunk = chunks[index]
            let count = min(Int(chunk.count - chunkOffset), Self.batchBytes)
            let start = frames.writerIndex
            if chunkOffset == 0 { Self.writeHeader(.chunk, index, count: Int(chunk.count), to: &frames) }
            let result = load(chunk, count, into: &frames)
            guard result == .success || chunkOffset == 0 else { throw StreamError.closed }
            switch result {
            case .success:
                chunkOffset += UInt32(count)
                totalBytes += count
                if chunkOffset < chunk.count { continue }
            case .pending:
                frames.moveWriterIndex(to: start)
                pending.append(index)
            case .missing:
                frames.moveWriterIndex(to: start)
                Self.writeHeader(.absent, index, count: 0, to: &frames)
            }
            remaining = remaining.dropFirst()
            chunkOffset = 0
        }
        return frames
    }

    /// Reads part of a chunk into `frames`. A read error counts as absent, because another node may have the chunk.
    private func load(_ chunk: FetchChunk, _ count: Int, into frames: inout ByteBuffer) -> ObjectStore.ReadResult {
        var result = ObjectStore.ReadResult.missing
        frames.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { writable in
            let target = UnsafeMutableRawBufferPointer(rebasing: writable[..<count])
            let offset = chunk.offset + UInt64(chunkOffset)
            let read = try? store.read(chunk.object, size: chunk.size, at: offset, into: target, wasPending: isRetry)
            result = read ?? .missing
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
