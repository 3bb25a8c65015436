/// What the beginning of a file says that zstd has packed (RFC 8878, 3.1.1.1).
enum ZstdHeader {
    /// No header is longer.
    static let maxLength = 18
    private static let magic: [UInt8] = [0x28, 0xB5, 0x2F, 0xFD]

    /// How many bytes of what was unpacked before have to stay in memory; nil if this was not packed with zstd.
    static func windowSize(for prefix: [UInt8]) -> UInt64? {
        guard prefix.starts(with: magic), prefix.count > 5 else { return nil }
        let flags = prefix[4]
        guard flags & 0x20 != 0 else {
            let window = prefix[5]
            let base: UInt64 = 1 << (10 + UInt64(window >> 3))
            return base + base / 8 * UInt64(window & 7)
        }
        // All of it in one piece: as much as it has.
        let start = 5 + [0, 1, 2, 4][Int(flags & 3)]
        let count = [1, 2, 4, 8][Int(flags >> 6)]
        return prefix.dropFirst(start).prefix(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}
