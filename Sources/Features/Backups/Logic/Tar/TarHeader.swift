/// The header block of a tar entry: ustar, with a pax header for a long or non-ASCII name and for 8 GiB or more.
///
/// libarchive isn't used here, because it pulls its input, needs a locale for names, and accepts many other formats.
public struct TarHeader {
    static let blockSize = 512
    /// The two blocks of zeros that end a tar.
    public static let endOfArchive = [UInt8](repeating: 0, count: 2 * blockSize)
    static let fileType = UInt8(ascii: "0")
    static let paxType = UInt8(ascii: "x")

    private static let nameField = 0..<100
    private static let sizeField = 124..<136
    private static let checksumField = 148..<156
    private static let typeOffset = 156
    private static let magicOffset = 257
    private static let prefixField = 345..<500
    private static let maxNumber: UInt64 = (1 << 33) - 1

    let name: [UInt8]
    let size: UInt64
    let type: UInt8

    /// Parses a block; nil if its checksum, magic or size is invalid.
    init?(_ block: [UInt8]) {
        guard block[Self.magicOffset...].starts(with: "ustar".utf8),
            Self.number(in: block[Self.checksumField]) == Self.checksum(of: block),
            let size = Self.number(in: block[Self.sizeField])
        else { return nil }
        let (prefix, rest) = (block[Self.prefixField].prefix { $0 != 0 }, block[Self.nameField].prefix { $0 != 0 })
        name = prefix.isEmpty ? Array(rest) : Array(prefix) + [UInt8(ascii: "/")] + Array(rest)
        (self.size, type) = (size, block[Self.typeOffset])
    }

    /// Returns the number of zeros that fill the last block of an entry.
    public static func padding(after size: UInt64) -> Int { (blockSize - Int(size % UInt64(blockSize))) % blockSize }

    /// Returns the blocks that precede a regular file's content.
    public static func encode(name: String, size: UInt64, mode: UInt64, time: UInt64) -> [UInt8] {
        var pax: [UInt8] = []
        if name.utf8.count > nameField.count || name.utf8.contains(where: { $0 >= 0x80 }) {
            pax += record("path", name)
        }
        if size > maxNumber { pax += record("size", String(size)) }
        let header = block(name, size: size > maxNumber ? 0 : size, mode: mode, time: time, type: fileType)
        guard !pax.isEmpty else { return header }
        let paxSize = UInt64(pax.count)
        pax += repeatElement(0, count: padding(after: paxSize))
        return block("PaxHeader", size: paxSize, mode: mode, time: time, type: paxType) + pax + header
    }

    /// Returns a pax record, which starts with its own length.
    private static func record(_ key: String, _ value: String) -> [UInt8] {
        let rest = Array(" \(key)=\(value)\n".utf8)
        let estimate = rest.count + String(rest.count).utf8.count
        return Array(String(rest.count + String(estimate).utf8.count).utf8) + rest
    }

    private static func block(_ name: String, size: UInt64, mode: UInt64, time: UInt64, type: UInt8) -> [UInt8] {
        var block = [UInt8](repeating: 0, count: blockSize)
        func put(_ bytes: [UInt8], at offset: Int) { block.replaceSubrange(offset..<offset + bytes.count, with: bytes) }
        func put(_ number: UInt64, in field: Range<Int>) {
            let digits = Array(String(number, radix: 8).utf8)
            put([UInt8](repeating: 0x30, count: field.count - 1 - digits.count) + digits, at: field.lowerBound)
        }
        put(Array(name.utf8.prefix(nameField.count)), at: 0)
        put(mode, in: 100..<108)
        put(0, in: 108..<116)
        put(0, in: 116..<124)
        put(size, in: sizeField)
        put(min(time, maxNumber), in: 136..<148)
        put([type], at: typeOffset)
        put(Array("ustar\u{0}00".utf8), at: magicOffset)
        let sum = checksum(of: block)
        put(sum, in: checksumField)
        return block
    }

    /// The sum of all bytes, with spaces in place of the checksum.
    private static func checksum(of block: [UInt8]) -> UInt64 {
        block.indices.reduce(0) { $0 + UInt64(checksumField.contains($1) ? 0x20 : block[$1]) }
    }

    private static func number(in field: ArraySlice<UInt8>) -> UInt64? {
        UInt64(String(decoding: field.prefix { $0 != 0 && $0 != 0x20 }, as: UTF8.self), radix: 8)
    }
}
