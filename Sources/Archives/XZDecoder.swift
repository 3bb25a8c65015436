internal import CArchive
internal import Glibc

/// Unpacks xz. libarchive could do it, too, but gives an archive up to a gigabyte of memory if it asks for that, and a node has a
/// quarter of it for all it does.
final class XZDecoder {
    enum Failure: Error {
        /// It was packed with a larger dictionary than a node has room for.
        case memoryLimitExceeded
        case truncated
        case corrupt
    }

    private var stream = lzma_stream()
    private let output = UnsafeMutableRawBufferPointer.allocate(byteCount: outputBytes, alignment: 16)
    private var isInputEnded = false
    private var isFinished = false

    private static let outputBytes = 128 << 10
    /// `xz -9` asks for 65 MiB, and no preset asks for more.
    private static let memoryLimit: UInt64 = 80 << 20
    /// How every file begins.
    static let magic: [UInt8] = [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00]

    /// Nil if there is no memory.
    init?() {
        // A file may be several that were put together.
        guard lzma_stream_decoder(&stream, Self.memoryLimit, BRAMBLE_LZMA_CONCATENATED) == LZMA_OK else {
            output.deallocate()
            return nil
        }
    }

    deinit {
        lzma_end(&stream)
        output.deallocate()
    }

    /// The next piece of what was packed: there until the next call, and empty at the end. `source` gives what there is to unpack, in
    /// the same way; its nil is handed on.
    func nextChunk(from source: () -> UnsafeRawBufferPointer?) throws(Failure) -> UnsafeRawBufferPointer? {
        stream.next_out = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
        stream.avail_out = output.count
        while !isFinished, stream.avail_out > 0 {
            if stream.avail_in == 0, !isInputEnded {
                // What is there already need not wait for more.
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
