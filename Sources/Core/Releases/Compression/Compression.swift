internal import CCompression

/// Compresses whole files in memory, with the system's libraries.
enum Compression {
    /// The trade-off between compression ratio and CPU time.
    enum Effort {
        /// For sites of a few megabytes: about 10% smaller, for several times the CPU time.
        case thorough
        /// For everything else: a Pi compresses several megabytes per second.
        case quick
    }

    /// Returns the compressed bytes, or nil if they would exceed `limit`.
    static func compress(
        _ bytes: UnsafeRawBufferPointer, _ coding: CompressedVariants.Coding, _ effort: Effort, limit: Int
    ) -> [UInt8]? {
        guard bytes.count > 0, limit > 0 else { return nil }
        let compressed = [UInt8](unsafeUninitializedCapacity: limit) { output, count in
            count = compress(bytes, coding, effort, into: output) ?? 0
        }
        return compressed.isEmpty ? nil : compressed
    }

    /// Returns the compressed size; nil if compression fails or `output` is too small.
    private static func compress(
        _ bytes: UnsafeRawBufferPointer, _ coding: CompressedVariants.Coding, _ effort: Effort,
        into output: UnsafeMutableBufferPointer<UInt8>
    ) -> Int? {
        switch coding {
        case .brotli:
            var count = output.count
            let input = bytes.assumingMemoryBound(to: UInt8.self).baseAddress
            let result = BrotliEncoderCompress(
                effort == .thorough ? 9 : 5, BROTLI_DEFAULT_WINDOW, BROTLI_MODE_GENERIC, bytes.count, input, &count,
                output.baseAddress)
            return result == BROTLI_TRUE ? count : nil
        case .zstd:
            let count = ZSTD_compress(
                output.baseAddress, output.count, bytes.baseAddress, bytes.count, effort == .thorough ? 12 : 3)
            return ZSTD_isError(count) == 0 ? count : nil
        case .gzip: return gzip(bytes, level: effort == .thorough ? 9 : 6, into: output)
        }
    }

    private static func gzip(
        _ bytes: UnsafeRawBufferPointer, level: Int32, into output: UnsafeMutableBufferPointer<UInt8>
    ) -> Int? {
        var stream = z_stream()
        let size = Int32(MemoryLayout<z_stream>.size)
        // Adding 16 to the window bits selects the gzip header and trailer.
        guard deflateInit2_(&stream, level, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size) == Z_OK
        else {
            return nil
        }
        defer { deflateEnd(&stream) }
        stream.next_in = UnsafeMutablePointer(mutating: bytes.assumingMemoryBound(to: UInt8.self).baseAddress)
        stream.avail_in = UInt32(bytes.count)
        stream.next_out = output.baseAddress
        stream.avail_out = UInt32(output.count)
        return deflate(&stream, Z_FINISH) == Z_STREAM_END ? output.count - Int(stream.avail_out) : nil
    }

    /// Whether `compressed` decompresses to exactly `bytes`.
    static func verify(
        _ compressed: [UInt8], _ coding: CompressedVariants.Coding, decompressesTo bytes: UnsafeRawBufferPointer
    ) -> Bool {
        // One spare byte reveals output that is too long.
        let decompressed = decompress(compressed, coding, limit: bytes.count + 1)
        return decompressed.count == bytes.count && decompressed.elementsEqual(bytes)
    }

    /// Returns the decompressed bytes; none if the data is invalid or they would exceed `limit`.
    static func decompress(_ compressed: [UInt8], _ coding: CompressedVariants.Coding, limit: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: limit) { output, count in
            count = decompress(compressed, coding, into: output) ?? 0
        }
    }

    /// Returns the decompressed size; nil if the data is invalid or `output` is too small.
    private static func decompress(
        _ compressed: [UInt8], _ coding: CompressedVariants.Coding, into output: UnsafeMutableBufferPointer<UInt8>
    ) -> Int? {
        switch coding {
        case .brotli:
            var count = output.count
            let result = BrotliDecoderDecompress(compressed.count, compressed, &count, output.baseAddress)
            return result == BROTLI_DECODER_RESULT_SUCCESS ? count : nil
        case .zstd:
            let count = ZSTD_decompress(output.baseAddress, output.count, compressed, compressed.count)
            return ZSTD_isError(count) == 0 ? count : nil
        case .gzip:
            var stream = z_stream()
            guard inflateInit2_(&stream, 15 + 16, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK else {
                return nil
            }
            defer { inflateEnd(&stream) }
            return compressed.withUnsafeBufferPointer { input in
                stream.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                stream.avail_in = UInt32(input.count)
                stream.next_out = output.baseAddress
                stream.avail_out = UInt32(output.count)
                let isComplete = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_in == 0
                return isComplete ? output.count - Int(stream.avail_out) : nil
            }
        }
    }
}
