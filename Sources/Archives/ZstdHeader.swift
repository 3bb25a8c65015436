/// Parses a zstd frame header (RFC 8878 §3.1.1.1).
enum ZstdHeader {
    /// The maximum header length in bytes.
    static let maxLength = 18
    private static let magic: [UInt8] = [0x28, 0xB5, 0x2F, 0xFD]

    /// Returns the window size, which is the number of decompressed bytes that a decoder must keep in memory; nil if
    /// this is not zstd.
    static func windowSize(for prefix: [UInt8]) -> UInt64? {
        guard prefix.starts(with: magic), prefix.count > 5 else { return nil }
        let flags = prefix[4]
        guard flags & 0x20 != 0 else {
            let window = prefix[5]
            let base: UInt64 = 1 << (10 + UInt64(window >> 3))
            return base + base / 8 * UInt64(window & 7)
        }
        // In a single-segment frame, the window is the whole content size.
        let start = 5 + [0, 1, 2, 4][Int(flags & 3)]
        let count = [1, 2, 4, 8][Int(flags >> 6)]
        return prefix.dropFirst(start).prefix(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
