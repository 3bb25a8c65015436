internal import CArchive
internal import Glibc

/// A streaming xz decoder with a memory limit. libarchive's decoder allows an archive up to 1 GB, four times a node's
/// whole memory budget.
final class XZDecoder {
    enum Failure: Error {
        /// The stream's dictionary exceeds the memory limit.
        case memoryLimitExceeded
        case truncated
        case corrupt
    }

    private var stream = lzma_stream()
    private let output = UnsafeMutableRawBufferPointer.allocate(byteCount: outputBytes, alignment: 16)
    private var isInputEnded = false
    private var isFinished = false

    private static let outputBytes = 128 << 10
    /// `xz -9` needs 65 MiB, and no preset needs more.
    private static let memoryLimit: UInt64 = 80 << 20
    /// The magic number at the start of every xz file.
    static let magic: [UInt8] = [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00]

    /// Returns nil if the decoder can't be allocated.
    init?() {
        // A file may consist of several concatenated streams.
        guard lzma_stream_decoder(&stream, Self.memoryLimit, BRAMBLE_LZMA_CONCATENATED) == LZMA_OK else {
            return nil
        }
    }

    deinit {
        lzma_end(&stream)
        output.deallocate()
    }

    /// Returns the next decompressed chunk, which is valid until the next call and empty at the end. `source` supplies
    /// compressed chunks in the same way; if it returns nil, so does this method.
    func nextChunk(from source: () -> UnsafeRawBufferPointer?) throws(Failure) -> UnsafeRawBufferPointer? {
        stream.next_out = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
        stream.avail_out = output.count
        while !isFinished, stream.avail_out > 0 {
            if stream.avail_in == 0, !isInputEnded {
                // Return the output so far instead of blocking for more input.
                if stream.avail_out < output.count { break }
                guard let chunk = source() else { return nil }
                isInputEnded = chunk.isEmpty
                stream.next_in = chunk.baseAddress?.assumingMemoryBound(to: UInt8.self)
                stream.avail_in = chunk.count
            }
            switch lzma_code(&stream, isInputEnded ? LZMA_FINISH : LZMA_RUN) {
            case LZMA_OK: continue
            case LZMA_STREAM_END: isFinished = true
            case LZMA_BUF_ERROR where stream.avail_out < output.count: return decompressed
            case LZMA_BUF_ERROR: throw .truncated
            case LZMA_MEMLIMIT_ERROR, LZMA_MEM_ERROR: throw .memoryLimitExceeded
            default: throw .corrupt
            }
        }
        return decompressed
    }

    private var decompressed: UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: output[..<(output.count - stream.avail_out)])
    }
}
