internal import NIOCore

/// Decodes the header blocks of one connection (RFC 7541).
///
/// swift-nio-http2's decoder returns strings, which replaces the bytes that aren't UTF-8.
struct HPACKDecoder {
    /// The default of SETTINGS_HEADER_TABLE_SIZE, which this server doesn't change.
    private static let maxTableSize = 4096

    /// The limit on a decoded header list's size.
    private let maxListSize: Int
    /// The dynamic table, the newest entry last.
    private var table: [HPACKField] = []
    /// The size of `table` in bytes: each entry's name and value, plus 32 per entry (§4.1).
    private var tableSize = 0
    /// The limit on `tableSize` in bytes, as set by the peer's last dynamic table size update (§6.3).
    private var tableCapacity = maxTableSize

    init(maxListSize: Int) { self.maxListSize = maxListSize }

    /// Decodes a complete header block. An error is fatal to the connection, because the dynamic tables are out of
    /// sync.
    mutating func decode(_ block: ByteBuffer) throws(HTTP2Error) -> [HPACKField] {
        var (block, fields, listSize) = (block, [HPACKField](), 0)
        fields.reserveCapacity(16)
        while let first = block.readInteger(as: UInt8.self) {
            let field: HPACKField
            switch first {
            case 0x80...: field = try entry(at: Self.decodeInteger(first, prefixBits: 7, &block))
            case 0x40...:
                field = try decodeLiteral(nameIndex: Self.decodeInteger(first, prefixBits: 6, &block), &block)
                table.append(field)
                tableSize += field.size
                evict()
            case 0x20...:
                // Size updates come before all fields (§4.2).
                tableCapacity = try Self.decodeInteger(first, prefixBits: 5, &block)
                guard fields.isEmpty, tableCapacity <= Self.maxTableSize else { throw .connection(.compressionError) }
                evict()
                continue
            default: field = try decodeLiteral(nameIndex: Self.decodeInteger(first, prefixBits: 4, &block), &block)
            }
            listSize += field.size
            guard listSize <= maxListSize else { throw .connection(.enhanceYourCalm) }
            fields.append(field)
        }
        return fields
    }

    /// The field at a one-based index: the static table comes first, then the dynamic one, newest first (§2.3.3).
    private func entry(at index: Int) throws(HTTP2Error) -> HPACKField {
        let staticTable = HPACKField.staticTable
        guard (1...staticTable.count + table.count).contains(index) else { throw .connection(.compressionError) }
        return index <= staticTable.count ? staticTable[index - 1] : table[table.count - (index - staticTable.count)]
    }

    private func decodeLiteral(nameIndex: Int, _ block: inout ByteBuffer) throws(HTTP2Error) -> HPACKField {
        let name = nameIndex == 0 ? try Self.decodeString(&block) : try entry(at: nameIndex).name
        return HPACKField(name: name, value: try Self.decodeString(&block))
    }

    /// Drops the oldest entries until the dynamic table fits its capacity (§4.4).
    private mutating func evict() {
        var count = 0
        while tableSize > tableCapacity {
            tableSize -= table[count].size
            count += 1
        }
        table.removeFirst(count)
    }

    /// Decodes an integer that starts in the lowest `prefixBits` of `first` (§5.1).
    private static func decodeInteger(_ first: UInt8, prefixBits: Int, _ block: inout ByteBuffer) throws(HTTP2Error)
        -> Int
    {
        let mask = 1 << prefixBits - 1
        var value = Int(first) & mask
        guard value == mask else { return value }
        for shift in stride(from: 0, through: 28, by: 7) {
            guard let byte = block.readInteger(as: UInt8.self) else { break }
            value += Int(byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw .connection(.compressionError)
    }

    /// Decodes a string literal (§5.2).
    private static func decodeString(_ block: inout ByteBuffer) throws(HTTP2Error) -> [UInt8] {
        guard let first = block.readInteger(as: UInt8.self) else { throw .connection(.compressionError) }
        let length = try decodeInteger(first, prefixBits: 7, &block)
        let bytes = block.readSlice(length: length)?.withUnsafeReadableBytes {
            first < 0x80 ? Array($0) : Huffman.decode($0)
        }
        guard let bytes else { throw .connection(.compressionError) }
        return bytes
    }
}
