internal import CCompression

/// Detects from a file's first bytes whether the file is compressed.
public enum CompressionSniffer {
    /// The number of leading bytes to examine.
    public static let sniffLength = 4096

    /// Whether a file that starts with `prefix` is compressed with `coding`. `isComplete` means that `prefix` is the
    /// whole file.
    public static func matches(_ coding: CompressedVariants.Coding, _ prefix: [UInt8], isComplete: Bool) -> Bool {
        switch coding {
        case .gzip: prefix.starts(with: [0x1F, 0x8B])
        case .zstd: prefix.starts(with: [0x28, 0xB5, 0x2F, 0xFD])
        case .brotli: isBrotli(prefix, isComplete: isComplete)
        }
    }

    /// Brotli has no magic number, so this runs the decoder on the prefix. The decoder also accepts some plain text, so
    /// input without control bytes is ruled out first.
    private static func isBrotli(_ prefix: [UInt8], isComplete: Bool) -> Bool {
        guard prefix.contains(where: { $0 < 0x09 || (0x0E...0x1F).contains($0) }),
            let decoder = BrotliDecoderCreateInstance(nil, nil, nil)
        else { return false }
        defer { BrotliDecoderDestroyInstance(decoder) }
        var output = [UInt8](repeating: 0, count: 256 << 10)
        return prefix.withUnsafeBufferPointer { input in
            output.withUnsafeMutableBufferPointer { output in
                var (nextIn, availableIn, nextOut, availableOut) = (
                    input.baseAddress, input.count, output.baseAddress, output.count
                )
                return
                    switch BrotliDecoderDecompressStream(decoder, &availableIn, &nextIn, &availableOut, &nextOut, nil)
                {
                case BROTLI_DECODER_RESULT_SUCCESS: availableIn == 0
                case BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT: true
                case BROTLI_DECODER_RESULT_NEEDS_MORE_INPUT: !isComplete
                default: false
                }
            }
        }
    }
}
