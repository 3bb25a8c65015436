internal import CCompression

/// Decompresses untrusted data piece by piece, with a window of at most 32 MB.
public final class StreamDecoder {
    /// A compression format.
    public enum Format: CaseIterable, Sendable {
        case gzip, zlib, rawDeflate, brotli, zstd
    }

    /// Why data can't be decompressed.
    public enum Failure: Error {
        case invalid, tooLarge
    }

    private enum State {
        case zlib(UnsafeMutablePointer<z_stream>)
        case brotli(OpaquePointer)
        case zstd(OpaquePointer)
    }

    private let format: Format
    private let state: State
    private var remaining: Int
    /// Whether the input so far is a whole stream.
    public private(set) var isComplete = false

    /// Creates a decoder that returns at most `limit` bytes.
    public init(_ format: Format, limit: Int) throws(Failure) {
        switch format {
        case .brotli:
            guard let decoder = BrotliDecoderCreateInstance(nil, nil, nil) else { throw .tooLarge }
            state = .brotli(decoder)
        case .zstd:
            guard let decoder = ZSTD_createDCtx() else { throw .tooLarge }
            ZSTD_DCtx_setParameter(decoder, ZSTD_d_windowLogMax, 25)
            state = .zstd(decoder)
        case .gzip, .zlib, .rawDeflate:
            // zlib keeps the stream's address. If it can't be set up, `inflate` fails.
            let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
            stream.initialize(to: z_stream())
            let windowBits: Int32 = format == .gzip ? 31 : format == .zlib ? 15 : -15
            inflateInit2_(stream, windowBits, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
            state = .zlib(stream)
        }
        (self.format, remaining) = (format, limit)
    }

    deinit {
        switch state {
        case .brotli(let decoder): BrotliDecoderDestroyInstance(decoder)
        case .zstd(let decoder): ZSTD_freeDCtx(decoder)
        case .zlib(let stream):
            inflateEnd(stream)
            stream.deallocate()
        }
    }

    /// Consumes some of `input`, and returns the next output; nil if that needs more input.
    public func next(from input: inout ArraySlice<UInt8>) throws(Failure) -> [UInt8]? {
        while !(isComplete && input.isEmpty) {
            // Only gzip's members and zstd's frames can be concatenated.
            guard !isComplete || format == .gzip || format == .zstd else { throw .invalid }
            var consumed: Int?
            let output = [UInt8](unsafeUninitializedCapacity: 64 << 10) { output, count in
                let result = input.withUnsafeBufferPointer { [output] in decode($0, into: output) }
                (consumed, count) = (result?.consumed, result?.produced ?? 0)
            }
            guard let consumed else { throw .invalid }
            (input, remaining) = (input.dropFirst(consumed), remaining - output.count)
            guard remaining >= 0 else { throw .tooLarge }
            if !output.isEmpty { return output }
            if input.isEmpty { break }
            guard consumed > 0 else { throw .invalid }
        }
        return nil
    }

    private func decode(_ input: UnsafeBufferPointer<UInt8>, into output: UnsafeMutableBufferPointer<UInt8>)
        -> (consumed: Int, produced: Int)?
    {
        switch state {
        case .brotli(let decoder):
            var (source, unread, target, free) = (input.baseAddress, input.count, output.baseAddress, output.count)
            let result = BrotliDecoderDecompressStream(decoder, &unread, &source, &free, &target, nil)
            isComplete = result == BROTLI_DECODER_RESULT_SUCCESS
            return result == BROTLI_DECODER_RESULT_ERROR ? nil : (input.count - unread, output.count - free)
        case .zstd(let decoder):
            var source = ZSTD_inBuffer(src: input.baseAddress, size: input.count, pos: 0)
            var target = ZSTD_outBuffer(dst: output.baseAddress, size: output.count, pos: 0)
            let result = ZSTD_decompressStream(decoder, &target, &source)
            isComplete = result == 0
            return ZSTD_isError(result) == 0 ? (source.pos, target.pos) : nil
        case .zlib(let stream):
            if isComplete { inflateReset(stream) }
            stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            stream.pointee.next_out = output.baseAddress
            (stream.pointee.avail_in, stream.pointee.avail_out) = (UInt32(input.count), UInt32(output.count))
            let result = inflate(stream, Z_NO_FLUSH)
            isComplete = result == Z_STREAM_END
            guard isComplete || result == Z_OK || result == Z_BUF_ERROR else { return nil }
            return (input.count - Int(stream.pointee.avail_in), output.count - Int(stream.pointee.avail_out))
        }
    }
}
