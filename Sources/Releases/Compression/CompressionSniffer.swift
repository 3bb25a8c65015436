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

    /// Brotli has no magic number, so the decoder has to try. It accepts some text, too: that is ruled out first.
    private static func isBrotli(_ beginning: [UInt8], isWhole: Bool) -> Bool {
        guard beginning.contains(where: { $0 < 0x09 || (0x0E...0x1F).contains($0) }),
            let decoder = BrotliDecoderCreateInstance(nil, nil, nil)
        else { return false }
        defer { BrotliDecoderDestroyInstance(decoder) }
        var output = [UInt8](repeating: 0, count: 256 << 10)
        return beginning.withUnsafeBufferPointer { input in
            output.withUnsafeMutableBufferPointer { output in
                var (next, available, place, room) = (input.baseAddress, input.count, output.baseAddress, output.count)
                return switch BrotliDecoderDecompressStream(decoder, &available, &next, &room, &place, nil) {
                case BROTLI_DECODER_RESULT_SUCCESS: available == 0
                case BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT: true
                case BROTLI_DECODER_RESULT_NEEDS_MORE_INPUT: !isWhole
                default: false
                }
            }
        }
    }
}
