internal import CCompression

/// Tells by the beginning of a file whether it's compressed.
public enum CodingSniffer {
    /// How many bytes to look at.
    public static let window = 4096

    /// Whether a file that begins with these bytes has this coding. `isWhole`: they are all of it.
    public static func matches(_ coding: PackedVersions.Coding, _ beginning: [UInt8], isWhole: Bool) -> Bool {
        switch coding {
        case .gzip: beginning.starts(with: [0x1F, 0x8B])
        case .zstd: beginning.starts(with: [0x28, 0xB5, 0x2F, 0xFD])
        case .brotli: isBrotli(beginning, isWhole: isWhole)
        }
    }

    /// Brotli has no magic number, so the decoder has to try.
    private static func isBrotli(_ beginning: [UInt8], isWhole: Bool) -> Bool {
        guard let decoder = BrotliDecoderCreateInstance(nil, nil, nil) else { return false }
        defer { BrotliDecoderDestroyInstance(decoder) }
        return beginning.withUnsafeBufferPointer { input in
            var (next, available, room) = (input.baseAddress, input.count, 0)
            return switch BrotliDecoderDecompressStream(decoder, &available, &next, &room, nil, nil) {
            case BROTLI_DECODER_RESULT_SUCCESS: available == 0
            case BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT: true
            case BROTLI_DECODER_RESULT_NEEDS_MORE_INPUT: !isWhole
            default: false
            }
        }
    }
}
